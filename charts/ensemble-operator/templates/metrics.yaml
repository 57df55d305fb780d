{{- $selected := merge (include "ensemble-operator.labels" . | fromYaml) (.Values.metrics.labels | default dict) }}
{{- if .Values.metrics.service }}
apiVersion: v1
kind: Service
metadata:
  name: {{ include "ensemble-operator.name" . }}
  namespace: {{ quote .Release.Namespace }}
  labels: {{- include "ensemble-operator.labels" . | nindent 4 }}
spec:
  selector: {{- include "ensemble-operator.selector" . | nindent 4 }}
  ports:
  - { name: http, port: 8080, targetPort: http, protocol: TCP, appProtocol: http }
{{- if .Values.metrics.serviceMonitor }}
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ include "ensemble-operator.name" . }}
  namespace: {{ quote .Release.Namespace }}
  labels: {{- toYaml $selected | nindent 4 }}
spec:
  selector:
    matchLabels: {{- include "ensemble-operator.selector" . | nindent 6 }}
  endpoints:
  - { port: http, path: /metrics }
{{- end }}
{{- end }}
{{- if .Values.metrics.rules }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ include "ensemble-operator.name" . }}
  namespace: {{ quote .Release.Namespace }}
  labels: {{- toYaml $selected | nindent 4 }}
{{- $own := printf "{namespace=%q,service=%q," .Release.Namespace (include "ensemble-operator.name" .) }}
spec: {{- .Files.Get "rules/operator.yaml" | replace "{controller=" (print $own "controller=") | nindent 2 }}
{{- end }}

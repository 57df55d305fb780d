{{- $ensemble := dict "namespace" .Release.Namespace "name" (default .Release.Name .Values.name) }}
{{- range .Values.tenantClaims }}
---
apiVersion: ensemble.dev/v1
kind: EnsembleTenant
metadata:
  name: {{ quote .name }}
  namespace: {{ default $.Release.Namespace .namespace | quote }}
  labels:
    helm.sh/chart: {{ $.Chart.Name }}-{{ $.Chart.Version }}
    {{- with $.Values.labels }}{{ toYaml . | nindent 4 }}{{ end }}
  {{- with $.Values.annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
spec: {{- set (omit . "name" "namespace") "ensemble" $ensemble | toYaml | nindent 2 }}
{{- end }}

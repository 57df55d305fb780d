{{- if and .Values.podDisruptionBudget.enabled (gt (int .Values.replicas) 1) }}
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ include "ensemble-operator.name" . }}
  namespace: {{ quote .Release.Namespace }}
  labels: {{- include "ensemble-operator.labels" . | nindent 4 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{- include "ensemble-operator.selector" . | nindent 6 }}
{{- end }}

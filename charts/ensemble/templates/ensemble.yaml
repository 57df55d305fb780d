apiVersion: ensemble.dev/v1
kind: Ensemble
metadata:
  name: {{ default .Release.Name .Values.name | quote }}
  namespace: {{ quote .Release.Namespace }}
  labels:
    helm.sh/chart: {{ .Chart.Name }}-{{ .Chart.Version }}
    {{- with .Values.labels }}{{ toYaml . | nindent 4 }}{{ end }}
  {{- with .Values.annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
spec: {{- toYaml (default dict .Values.spec) | nindent 2 }}

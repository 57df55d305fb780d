{{- if .Values.backupStore }}
{{- $name := default .Release.Name .Values.name }}
{{- $schedule := merge (dict "ensemble" $name "store" $name) (default dict .Values.backupSchedule) }}
{{- range $kind, $spec := dict "EnsembleBackupStore" .Values.backupStore "EnsembleBackupSchedule" $schedule }}
---
apiVersion: ensemble.dev/v1
kind: {{ $kind }}
metadata:
  name: {{ $name }}
  namespace: {{ $.Release.Namespace }}
  labels:
    helm.sh/chart: {{ $.Chart.Name }}-{{ $.Chart.Version }}
    {{- with $.Values.labels }}{{ toYaml . | nindent 4 }}{{ end }}
spec: {{- toYaml $spec | nindent 2 }}
{{- end }}
{{- end }}

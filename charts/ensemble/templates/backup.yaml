{{- if or .Values.backupStore .Values.backupSchedule }}
{{- if not (or .Values.backupStore (default dict .Values.backupSchedule).store) }}
{{- fail "backupSchedule has no store: set backupStore, or name an existing one in backupSchedule.store" }}
{{- end }}
{{- $name := default .Release.Name .Values.name }}
{{- $schedule := merge (dict "ensemble" $name) (default dict .Values.backupSchedule) (dict "store" $name) }}
{{- range $kind, $spec := dict "EnsembleBackupStore" .Values.backupStore "EnsembleBackupSchedule" $schedule }}
{{- if $spec }}
---
apiVersion: ensemble.dev/v1
kind: {{ $kind }}
metadata:
  name: {{ quote $name }}
  namespace: {{ quote $.Release.Namespace }}
  labels:
    helm.sh/chart: {{ $.Chart.Name }}-{{ $.Chart.Version }}
    {{- with $.Values.labels }}{{ toYaml . | nindent 4 }}{{ end }}
  {{- with $.Values.annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
spec: {{- toYaml $spec | nindent 2 }}
{{- end }}
{{- end }}
{{- end }}

{{/* The name of the chart's objects. */}}
{{- define "ensemble-operator.name" -}}
{{- if contains .Chart.Name .Release.Name -}}
{{- .Release.Name | trunc 52 | trimSuffix "-" -}}
{{- else -}}
{{- printf "%s-%s" .Release.Name .Chart.Name | lower | replace "_" "-" | trunc 52 | trimSuffix "-" -}}
{{- end -}}
{{- end -}}

{{/* The same for cluster-scoped objects, where releases with the same name could collide. */}}
{{- define "ensemble-operator.clusterName" -}}
{{ include "ensemble-operator.name" . }}.{{ .Release.Namespace }}.ensemble.dev
{{- end -}}

{{/* The admission policies' selector for the managed namespaces. */}}
{{- define "ensemble-operator.watched" -}}
{{- with .Values.watchNamespaces -}}
namespaceSelector:
  matchExpressions:
  - { key: kubernetes.io/metadata.name, operator: In, values: {{ toJson . }} }
{{- end -}}
{{- end -}}

{{/* Selector labels of the operator's pods; members' network policies let these in. */}}
{{- define "ensemble-operator.selector" -}}
app.kubernetes.io/name: ensemble-operator
app.kubernetes.io/instance: {{ .Release.Name }}
{{- end -}}

{{- define "ensemble-operator.labels" -}}
{{ include "ensemble-operator.selector" . }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
{{- end -}}

{{- define "ensemble-operator.serviceAccount" -}}
{{- if .Values.serviceAccount.name -}}
{{- .Values.serviceAccount.name -}}
{{- else if .Values.serviceAccount.create -}}
{{- include "ensemble-operator.name" . -}}
{{- else -}}
default
{{- end -}}
{{- end -}}

{{- define "ensemble-operator.image" -}}
{{ .Values.image.repository }}:{{ default .Chart.AppVersion .Values.image.tag }}
{{- end -}}

{{/* The parts of a pod's spec that the operator and the console share. */}}
{{- define "ensemble-operator.podSettings" -}}
enableServiceLinks: false
securityContext:
  runAsNonRoot: true
  {{- with .Values.runAsUser }}
  runAsUser: {{ int64 . }}
  {{- end }}
  {{- with .Values.runAsGroup }}
  runAsGroup: {{ int64 . }}
  {{- end }}
  seccompProfile: { type: RuntimeDefault }
{{- with .Values.image.pullSecrets }}
imagePullSecrets: {{- toYaml . | nindent 2 }}
{{- end }}
{{- with .Values.nodeSelector }}
nodeSelector: {{- toYaml . | nindent 2 }}
{{- end }}
{{- with .Values.tolerations }}
tolerations: {{- toYaml . | nindent 2 }}
{{- end }}
{{- end -}}

{{- define "ensemble-console.name" -}}
{{ include "ensemble-operator.name" . }}-console
{{- end -}}

{{/* Selector labels of the console's pod; members' network policies let it in. */}}
{{- define "ensemble-console.selector" -}}
app.kubernetes.io/name: ensemble-console
app.kubernetes.io/instance: {{ .Release.Name }}
{{- end -}}

{{- define "ensemble-console.labels" -}}
{{ include "ensemble-console.selector" . }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
{{- end -}}

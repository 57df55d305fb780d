{{- define "ensemble-console.rules" -}}
# Find the Ensembles and their members.
- apiGroups: [ensemble.dev]
  resources: [ensembles]
  verbs: [get, list]
- apiGroups: [""]
  resources: [pods]
  verbs: [list]
# The CA of the members' certificates. Its name is known, so ConfigMaps are never listed.
- apiGroups: [""]
  resources: [configmaps]
  verbs: [get]
{{- end -}}

{{- if .Values.rbac.create }}
{{- $labels := include "ensemble-console.labels" . }}
{{- $name := include "ensemble-console.name" . }}
{{- $clusterName := include "ensemble-operator.clusterName" . }}
{{- range $role, $verbs := dict "look" list "read" (list "get") "edit" (list "get" "update") }}
---
# For users of any console, including the plugin's. Not aggregated into view, edit or admin.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: console-{{ $role }}.{{ $clusterName }}
  labels: {{- $labels | nindent 4 }}
rules:
- apiGroups: [ensemble.dev]
  resources: [ensembles, ensemblebackupstores, ensemblebackupschedules, ensemblebackups]
  verbs: [get, list]
{{- with $verbs }}
- apiGroups: [ensemble.dev]
  resources: [ensembles/data]
  verbs: [{{ join ", " . }}]
{{- end }}
{{- end }}
{{- if (.Values.console).enabled }}
{{- $subject := dict "kind" "ServiceAccount" "name" $name "namespace" .Release.Namespace }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: console.{{ $clusterName }}
  labels: {{- $labels | nindent 4 }}
rules:
# Authenticate and authorise users.
- apiGroups: [authentication.k8s.io]
  resources: [tokenreviews]
  verbs: [create]
- apiGroups: [authorization.k8s.io]
  resources: [subjectaccessreviews]
  verbs: [create]
{{- if not .Values.watchNamespaces }}
{{ include "ensemble-console.rules" . }}
{{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: console.{{ $clusterName }}
  labels: {{- $labels | nindent 4 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: console.{{ $clusterName }}}
subjects: {{ toJson (list $subject) }}
{{- range .Values.watchNamespaces }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $name }}
  namespace: {{ quote . }}
  labels: {{- $labels | nindent 4 }}
rules:
{{ include "ensemble-console.rules" $ }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ $name }}
  namespace: {{ quote . }}
  labels: {{- $labels | nindent 4 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $name }}}
subjects: {{ toJson (list $subject) }}
{{- end }}
{{- $groups := list }}
{{- range .Values.console.groups }}
{{- $groups = append $groups (dict "apiGroup" "rbac.authorization.k8s.io" "kind" "Group" "name" .) }}
{{- end }}
---
# 'kubectl ensemble console' sends the user's token to the Service that these labels name. They are
# on a ClusterRole, because nobody can write one with namespaced permissions.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: console-address.{{ $clusterName }}
  labels:
    ensemble.dev/console-namespace: {{ .Release.Namespace | quote }}
    ensemble.dev/console-service: {{ $name }}
    {{- $labels | nindent 4 }}
rules:
- apiGroups: [rbac.authorization.k8s.io]
  resources: [clusterroles]
  resourceNames: [console-address.{{ $clusterName }}]
  verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: console-address.{{ $clusterName }}
  labels: {{- $labels | nindent 4 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: console-address.{{ $clusterName }}}
subjects: {{ toJson $groups }}
---
# Send requests to the console through the API server, and to nothing else.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $name }}-users
  namespace: {{ quote .Release.Namespace }}
  labels: {{- $labels | nindent 4 }}
rules:
- apiGroups: [""]
  resources: [services/proxy]
  resourceNames: ["{{ $name }}:http"]
  verbs: [create]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ $name }}-users
  namespace: {{ quote .Release.Namespace }}
  labels: {{- $labels | nindent 4 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $name }}-users}
subjects: {{ toJson $groups }}
{{- end }}
{{- end }}

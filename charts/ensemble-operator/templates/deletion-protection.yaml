{{- /* Enforces spec.deletionProtection in the API server, so it works even if no operator
runs, and ends when the chart is uninstalled. */}}
{{- $name := include "ensemble-operator.clusterName" . }}
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ $name }}
  labels: {{- include "ensemble-operator.labels" . | nindent 4 }}
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
    - apiGroups: [ensemble.dev]
      apiVersions: ["*"]
      operations: [DELETE]
      resources: [ensembles]
    {{- with include "ensemble-operator.watched" . }}{{ . | nindent 4 }}{{ end }}
  validations:
  - expression: "!has(oldObject.spec.deletionProtection) || !oldObject.spec.deletionProtection"
    message: Deletion protection is on. Set spec.deletionProtection to false to delete this Ensemble
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: {{ $name }}
  labels: {{- include "ensemble-operator.labels" . | nindent 4 }}
spec:
  policyName: {{ $name }}
  validationActions: [Deny]
---
# Protects the volume claims and the namespace, whose deletion would remove the volumes before it
# reaches the Ensemble. Evaluated for each Ensemble in the namespace.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: data.{{ $name }}
  labels: {{- include "ensemble-operator.labels" . | nindent 4 }}
spec:
  # Without the CRD there are no Ensembles to check, and namespaces must remain deletable.
  failurePolicy: Ignore
  paramKind: { apiVersion: ensemble.dev/v1, kind: Ensemble }
  matchConstraints:
    resourceRules:
    - apiGroups: [""]
      apiVersions: ["*"]
      operations: [DELETE]
      resources: [namespaces, persistentvolumeclaims]
    {{- with include "ensemble-operator.watched" . }}{{ . | nindent 4 }}{{ end }}
  matchConditions:
  # It deletes the claims of members that were removed, where the spec says so.
  - name: not-by-the-operator
    expression: >-
      request.userInfo.username !=
      'system:serviceaccount:{{ .Release.Namespace }}:{{ include "ensemble-operator.serviceAccount" . }}'
  variables:
  - name: labels
    expression: "has(oldObject.metadata.labels) ? oldObject.metadata.labels : {}"
  - name: hasItsData
    expression: >-
      request.resource.resource == 'namespaces' ||
      ('app.kubernetes.io/name' in variables.labels &&
      variables.labels['app.kubernetes.io/name'] == 'ensemble' &&
      'app.kubernetes.io/instance' in variables.labels &&
      variables.labels['app.kubernetes.io/instance'] == params.metadata.name)
  validations:
  - expression: >-
      !has(params.spec.deletionProtection) || !params.spec.deletionProtection ||
      !variables.hasItsData
    messageExpression: >-
      'Deletion protection is on. Set spec.deletionProtection of the Ensemble ' +
      params.metadata.name + ' to false to delete its data'
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: data.{{ $name }}
  labels: {{- include "ensemble-operator.labels" . | nindent 4 }}
spec:
  policyName: data.{{ $name }}
  paramRef: { selector: {}, parameterNotFoundAction: Allow }
  validationActions: [Deny]
{{- if .Values.crds.keep }}
---
# Deleting a CRD deletes all its objects without admission checks: Ensembles stop, archiving ends,
# named backups lose their pins, and tenants their logins.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: definition.{{ $name }}
  labels: {{- include "ensemble-operator.labels" . | nindent 4 }}
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
    - apiGroups: [apiextensions.k8s.io]
      apiVersions: ["*"]
      operations: [DELETE]
      resources: [customresourcedefinitions]
      resourceNames:
      {{- range $path, $_ := .Files.Glob "files/*.yaml" }}
      - {{ ($.Files.Get $path | fromYaml).metadata.name }}
      {{- end }}
  validations:
  - expression: "false"
    message: Deleting this CRD would delete every object of its kind. Uninstall the operator first
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: definition.{{ $name }}
  labels: {{- include "ensemble-operator.labels" . | nindent 4 }}
spec:
  policyName: definition.{{ $name }}
  validationActions: [Deny]
{{- end }}

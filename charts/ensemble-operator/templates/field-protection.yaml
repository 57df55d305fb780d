{{- /* An older CRD silently prunes the fields that it lacks from all objects. The
operator names the fields in use on its lease.

Both objects stay as the CRDs do. An API server that has once had no such policy shows later ones
an old lease, until it restarts. */}}
{{- $name := printf "fields.%s" (include "ensemble-operator.clusterName" .) }}
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ $name }}
  labels: {{- include "ensemble-operator.labels" . | nindent 4 }}
  {{- if .Values.crds.keep }}
  annotations: { helm.sh/resource-policy: keep }
  {{- end }}
spec:
  failurePolicy: Ignore
  paramKind: { apiVersion: coordination.k8s.io/v1, kind: Lease }
  matchConstraints:
    resourceRules:
    - apiGroups: [apiextensions.k8s.io]
      apiVersions: [v1]
      operations: [UPDATE]
      resources: [customresourcedefinitions]
  matchConditions:
  - name: ours
    expression: object.spec.group == 'ensemble.dev'
  variables:
  - name: used
    expression: >-
      params.metadata.?annotations['ensemble.dev/fields-in-use'].orValue('').split(' ')
      .filter(word, word.startsWith(object.spec.names.kind + ':')).map(word, word.split(':')[1])
  # The fields of the old and the new CRD. A path is below spec, unless it begins with status.
  - name: known
    expression: >-
      [oldObject, object].map(crd, variables.used.filter(path,
      [path.split('.')].all(keys,
      [crd.spec.versions[0].schema.openAPIV3Schema]
      .map(schema, keys[0] == 'status' ? schema : schema.properties.spec).all(top,
      size(keys) == 1 ? top.?properties[?keys[0]].hasValue() :
      size(keys) == 2 ? top.?properties[?keys[0]].?properties[?keys[1]].hasValue() :
      top.?properties[?keys[0]].?properties[?keys[1]].?properties[?keys[2]].hasValue()))))
  - name: dropped
    expression: variables.known[0].filter(path, !(path in variables.known[1]))
  validations:
  - expression: size(variables.dropped) == 0
    messageExpression: >-
      'This CRD lacks fields that are in use, and would drop ' +
      variables.dropped.map(path, path.startsWith('status.') ? path : 'spec.' + path).join(', ') +
      ' from each ' + object.spec.names.kind +
      '. Upgrade again and remove these fields first. To drop them anyway, run: ' +
      'kubectl delete validatingadmissionpolicybinding {{ $name }}'
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: {{ $name }}
  labels: {{- include "ensemble-operator.labels" . | nindent 4 }}
  {{- if .Values.crds.keep }}
  annotations: { helm.sh/resource-policy: keep }
  {{- end }}
spec:
  policyName: {{ $name }}
  paramRef:
    name: {{ include "ensemble-operator.name" . }}
    namespace: {{ quote .Release.Namespace }}
    parameterNotFoundAction: Allow
  validationActions: [Deny]

{{- /* As templates, since Helm never upgrades what is in a chart's "crds" directory. */}}
{{- if .Values.crds.install }}
{{- range $path, $_ := .Files.Glob "files/*.yaml" }}
{{- $crd := $.Files.Get $path | fromYaml }}
{{- $labels := include "ensemble-operator.labels" $ | fromYaml }}
{{- $_ := set $crd.metadata "labels" $labels }}
{{- if $.Values.crds.keep }}
{{- $_ := set $crd.metadata "annotations" (dict "helm.sh/resource-policy" "keep") }}
{{- end }}
---
{{ toYaml $crd }}
{{- end }}
{{- end }}

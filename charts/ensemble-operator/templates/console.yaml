{{- /* An upgrade with --reuse-values from a version without a console has no such values. */}}
{{- if (.Values.console).enabled }}
{{- $name := include "ensemble-console.name" . }}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $name }}
  namespace: {{ quote .Release.Namespace }}
  labels: {{- include "ensemble-console.labels" . | nindent 4 }}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ $name }}
  namespace: {{ quote .Release.Namespace }}
  labels: {{- include "ensemble-console.labels" . | nindent 4 }}
spec:
  # Login sessions are kept in memory.
  replicas: 1
  selector:
    matchLabels: {{- include "ensemble-console.selector" . | nindent 6 }}
  template:
    metadata:
      labels:
        {{- with .Values.podLabels }}{{ toYaml . | nindent 8 }}{{ end }}
        {{- include "ensemble-console.labels" . | nindent 8 }}
    spec:
      serviceAccountName: {{ $name }}
      {{- include "ensemble-operator.podSettings" . | nindent 6 }}
      containers:
      - name: console
        image: {{ include "ensemble-operator.image" . | quote }}
        imagePullPolicy: {{ .Values.image.pullPolicy }}
        args:
        - console
        - --kubernetes
        # All addresses, of IPv4 and IPv6.
        - --host=
        - --port=2180
        {{- if .Values.console.readOnly }}
        - --read-only
        {{- end }}
        {{- range .Values.console.publicUrls }}
        - {{ print "--public-url=" . | quote }}
        {{- end }}
        {{- range .Values.watchNamespaces }}
        - --namespace={{ . }}
        {{- end }}
        ports:
        - { name: http, containerPort: 2180, protocol: TCP }
        resources: {{- toYaml (.Values.console.resources | default dict) | nindent 10 }}
        securityContext:
          allowPrivilegeEscalation: false
          readOnlyRootFilesystem: true
          capabilities: { drop: [ALL] }
        startupProbe:
          httpGet: { path: /, port: http }
          periodSeconds: 1
          failureThreshold: 120
        livenessProbe:
          httpGet: { path: /, port: http }
          periodSeconds: 10
          timeoutSeconds: 5
          failureThreshold: 6
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  namespace: {{ quote .Release.Namespace }}
  labels: {{- include "ensemble-console.labels" . | nindent 4 }}
spec:
  selector: {{- include "ensemble-console.selector" . | nindent 4 }}
  ports:
  - { name: http, port: 2180, targetPort: http, protocol: TCP, appProtocol: http }
{{- if (.Values.console.networkPolicy).enabled }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ $name }}
  namespace: {{ quote .Release.Namespace }}
  labels: {{- include "ensemble-console.labels" . | nindent 4 }}
spec:
  podSelector:
    matchLabels: {{- include "ensemble-console.selector" . | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
  # No selector can name the API server, through which 'kubectl ensemble console' comes.
  - ports:
    - { port: 2180, protocol: TCP }
    {{- with .Values.console.networkPolicy.from }}
    from: {{- toYaml . | nindent 4 }}
    {{- end }}
{{- end }}
{{- end }}

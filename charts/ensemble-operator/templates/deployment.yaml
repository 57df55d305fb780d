{{- $image := include "ensemble-operator.image" . }}
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ include "ensemble-operator.name" . }}
  namespace: {{ quote .Release.Namespace }}
  labels: {{- include "ensemble-operator.labels" . | nindent 4 }}
spec:
  replicas: {{ .Values.replicas }}
  selector:
    matchLabels: {{- include "ensemble-operator.selector" . | nindent 6 }}
  template:
    metadata:
      labels:
        {{- with .Values.podLabels }}{{ toYaml . | nindent 8 }}{{ end }}
        {{- include "ensemble-operator.labels" . | nindent 8 }}
      {{- with .Values.podAnnotations }}
      annotations: {{- toYaml . | nindent 8 }}
      {{- end }}
    spec:
      serviceAccountName: {{ include "ensemble-operator.serviceAccount" . }}
      {{- with .Values.priorityClassName }}
      priorityClassName: {{ . }}
      {{- end }}
      # Long enough to finish running reconciles and release the lease.
      terminationGracePeriodSeconds: 30
      {{- include "ensemble-operator.podSettings" . | nindent 6 }}
      affinity:
        {{- with .Values.affinity }}{{ toYaml . | nindent 8 }}{{ else }}
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
          - weight: 100
            podAffinityTerm:
              topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: {{- include "ensemble-operator.selector" . | nindent 18 }}
        {{- end }}
      containers:
      - name: operator
        image: {{ $image | quote }}
        imagePullPolicy: {{ .Values.image.pullPolicy }}
        # The operator's state is small and changes rarely. With the servers' heap settings,
        # garbage would take most of its memory.
        command:
        - node
        - --max-semi-space-size=1
        - --optimize-for-size
        - /opt/ensemble/dist/main/ensemble.js
        args:
        - operator
        - --image={{ $image }}
        - --log-level={{ .Values.logLevel }}
        {{- if ne (include "ensemble-operator.name" .) "ensemble-operator" }}
        - --lease-name={{ include "ensemble-operator.name" . }}
        {{- end }}
        {{- /* The default is left out, because the image of an earlier release lacks the option. */}}
        {{- $upgrades := dig "maxConcurrent" 3 (default dict .Values.upgrades) | int }}
        {{- if ne $upgrades 3 }}
        - --max-concurrent-upgrades={{ $upgrades }}
        {{- end }}
        {{- with dig "soakSeconds" 0 (default dict .Values.upgrades) | int }}
        - --upgrade-soak-seconds={{ . }}
        {{- end }}
        {{- range .Values.watchNamespaces }}
        - --namespace={{ . }}
        {{- end }}
        {{- range (.Values.console).otherNamespaces }}
        - --console-namespace={{ . }}
        {{- end }}
        env:
        - name: POD_NAME
          valueFrom: { fieldRef: { apiVersion: v1, fieldPath: metadata.name } }
        - name: POD_NAMESPACE
          valueFrom: { fieldRef: { apiVersion: v1, fieldPath: metadata.namespace } }
        # Otherwise glibc allocates a malloc arena for each thread.
        - { name: MALLOC_ARENA_MAX, value: "2" }
        ports:
        - { name: http, containerPort: 8080, protocol: TCP }
        resources: {{- toYaml .Values.resources | nindent 10 }}
        securityContext:
          allowPrivilegeEscalation: false
          readOnlyRootFilesystem: true
          capabilities: { drop: [ALL] }
        startupProbe:
          httpGet: { path: /healthz, port: http }
          periodSeconds: 1
          failureThreshold: 60
        livenessProbe:
          httpGet: { path: /healthz, port: http }
          periodSeconds: 10
          timeoutSeconds: 5
          failureThreshold: 6
        readinessProbe:
          httpGet: { path: /readyz, port: http }
          periodSeconds: 5
          timeoutSeconds: 5

apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ .Release.Name | quote }}
  {{- include "actorcluster.metadata" . | nindent 2 }}
  annotations:
    actorcluster/members: {{ int .Values.replicas | quote }}
    {{- if include "actorcluster.hasUpgradeGuard" . }}
    actorcluster/upgrade-guard: "on"
    {{- end }}
spec:
  serviceName: {{ .Release.Name }}-members
  replicas: {{ int .Values.replicas }}
  # No pod is ready until the others run, so they must start together. The controller then replaces a pod while a lower one is down.
  podManagementPolicy: Parallel
  updateStrategy:
    {{- if not (include "actorcluster.holdsPods" .) }}
    type: RollingUpdate
    rollingUpdate: { partition: 0 }
    {{- else if include "actorcluster.hasDefaultStrategy" . }}
    type: RollingUpdate
    rollingUpdate: { partition: {{ int .Values.replicas }} }
    {{- else }}
    # Unlike a partition, this brings a deleted pod back with the new settings and release.
    type: OnDelete
    rollingUpdate: null
    {{- end }}
  minReadySeconds: 10
  selector:
    matchLabels: {{- include "actorcluster.selector" . | nindent 6 }}
  template:
    metadata:
      labels:
        {{- include "actorcluster.selector" . | nindent 8 }}
        {{- with .Values.podLabels }}{{ toYaml . | nindent 8 }}{{ end }}
      annotations:
        actorcluster/settings: {{ include "actorcluster.settings" . | sha256sum | quote }}
        {{- with .Values.podAnnotations }}{{ toYaml . | nindent 8 }}{{ end }}
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      terminationGracePeriodSeconds: 60
      securityContext: {{- toYaml .Values.podSecurityContext | nindent 8 }}
      {{- with .Values.image.pullSecrets }}
      imagePullSecrets:
        {{- range . }}
        - name: {{ quote . }}
        {{- end }}
      {{- end }}
      {{- range $key := list "serviceAccountName" "priorityClassName" "nodeSelector" "tolerations" "affinity" }}
      {{- with get $.Values $key }}
      {{ $key }}: {{ toJson . }}
      {{- end }}
      {{- end }}
      {{- if not .Values.affinity }}
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            {{- range $topology, $weight := dict "kubernetes.io/hostname" 100 "topology.kubernetes.io/zone" 50 }}
            - weight: {{ $weight }}
              podAffinityTerm:
                topologyKey: {{ $topology }}
                labelSelector:
                  matchLabels: {{- include "actorcluster.selector" $ | nindent 20 }}
            {{- end }}
      {{- end }}
      containers:
        - name: node
          {{- include "actorcluster.container" . | nindent 10 }}
          ports:
            - { name: client, containerPort: 2379 }
            - { name: http, containerPort: 8081 }
            - { name: remoting, containerPort: 4053 }
            {{- if .Values.kafka.enabled }}
            - { name: kafka, containerPort: 9092 }
            {{- end }}
          # It passes once all replicas of the pod have caught up. Updates and the disruption budget wait for that.
          readinessProbe:
            {{- include "actorcluster.probe" (dict "path" "/readyz" "tls" .Values.tls) | nindent 12 }}
            periodSeconds: 5
          {{- if .Values.maintenance }}
          command: [sh, -c, "trap exit TERM; sleep infinity & wait"]
          {{- else }}
          command:
            - actorcluster
            - node
            - --config
            - /etc/actorcluster/node.conf
            {{- if .Values.kafka.enabled }}
            - -D
            - actorcluster.members.$(ACTORCLUSTER_NAME).kafka=$(ACTORCLUSTER_NAME).{{ include "actorcluster.domain" . }}:9092
            {{- end }}
          # These two do not depend on a leader: a restart does not bring a majority back.
          startupProbe:
            {{- include "actorcluster.probe" (dict "path" "/livez" "tls" .Values.tls) | nindent 12 }}
            periodSeconds: 2
            failureThreshold: 150
          # A node does not listen while the others replace its member, which can take over two minutes.
          livenessProbe:
            {{- include "actorcluster.probe" (dict "path" "/livez" "tls" .Values.tls) | nindent 12 }}
            periodSeconds: 10
            failureThreshold: 18
          # The service stops sending new connections meanwhile. On the SIGTERM that follows, a leader transfers leadership.
          lifecycle:
            preStop:
              exec: { command: [sleep, "5"] }
          {{- end }}
      volumes:
        - name: settings
          configMap: { name: {{ .Release.Name }}-settings }
        - name: tmp
          emptyDir: {}
        {{- if .Values.tls.enabled }}
        - name: tls
          secret: { secretName: {{ include "actorcluster.tlsSecret" . | quote }}, defaultMode: 288 } # 0440
        {{- end }}
        {{- with .Values.backups.volume }}
        - name: backups
          {{- toYaml . | nindent 10 }}
        {{- end }}
        {{- with .Values.volumes }}{{ toYaml . | nindent 8 }}{{ end }}
  # Kubernetes refuses any change below, so nothing here may depend on the chart's version.
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.storage.className }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests: { storage: {{ .Values.storage.size | quote }} }

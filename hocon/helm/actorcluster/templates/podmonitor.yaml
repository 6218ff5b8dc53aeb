{{- $monitor := .Values.monitor | default dict }}
{{- if $monitor.enabled }}
{{- if not (or $monitor.loginSecret .Values.insecure) }}
  {{- fail "The metrics need a login: name a secret with the keys username and password in monitor.loginSecret" }}
{{- end }}
# A ServiceMonitor would give each sample the label "service", which our metrics use for your services.
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: {{ .Release.Name | quote }}
  {{- include "actorcluster.metadata" . | nindent 2 }}
    {{- with $monitor.labels }}{{ toYaml . | nindent 4 }}{{ end }}
spec:
  selector:
    matchLabels: {{- include "actorcluster.selector" . | nindent 6 }}
  podMetricsEndpoints:
    - port: http
      interval: 15s
      honorLabels: true
      # The alerts find the nodes by this job.
      relabelings: [{ action: replace, targetLabel: job, replacement: actorcluster }]
      {{- with $monitor.loginSecret }}
      basicAuth:
        username: { name: {{ quote . }}, key: username }
        password: { name: {{ quote . }}, key: password }
      {{- end }}
      {{- if .Values.tls.enabled }}
      scheme: https
      # Prometheus connects to each pod's address, and all pods have the same certificate.
      tlsConfig:
        ca: { secret: { name: {{ include "actorcluster.tlsSecret" . | quote }}, key: ca.crt } }
        serverName: {{ .Release.Name }}-0.{{ include "actorcluster.domain" . }}
      {{- end }}
{{- end }}

apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ .Release.Name }}-settings
  {{- include "actorcluster.metadata" . | nindent 2 }}
data:
  node.conf: | {{- include "actorcluster.settings" . | nindent 4 }}

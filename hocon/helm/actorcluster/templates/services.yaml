# Clients reach the ready pods here.
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name | quote }}
  {{- include "actorcluster.metadata" . | nindent 2 }}
spec:
  selector: {{- include "actorcluster.selector" . | nindent 4 }}
  ports:
    - { name: client, port: 2379, targetPort: client }
    - { name: http, port: 8081, targetPort: http }
    {{- if .Values.kafka.enabled }}
    - { name: kafka, port: 9092, targetPort: kafka }
    {{- end }}
---
# Gives each pod its host name. Members become ready only after they have connected, so the names must resolve before that.
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}-members
  {{- include "actorcluster.metadata" . | nindent 2 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{- include "actorcluster.selector" . | nindent 4 }}
  ports:
    - { name: client, port: 2379, targetPort: client }
    - { name: remoting, port: 4053, targetPort: remoting }

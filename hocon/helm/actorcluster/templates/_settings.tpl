{{- define "actorcluster.settings" -}}
actorcluster {
  cluster-name = {{ .Release.Name | quote }}
  listen-host = "0.0.0.0"
  data-directory = "/var/lib/actorcluster"
  repair.join-when-empty = on
  spaces.zone = ${?ACTORCLUSTER_ZONE}
  insecure = ${?ACTORCLUSTER_INSECURE}
  log.file = ""
  {{- if .Values.tls.enabled }}
  tls.clients {
    cert-file = "/mnt/tls/tls.crt", key-file = "/mnt/tls/tls.key", ca-file = "/mnt/tls/ca.crt"
    client-certificates = {{ .Values.tls.clientCertificates }}
  }
  tls.peers {
    cert-file = "/mnt/tls/tls.crt", key-file = "/mnt/tls/tls.key", ca-file = "/mnt/tls/ca.crt"
    allowed-names = [{{ include "actorcluster.commonName" . | quote }}]
  }
  {{- end }}
  {{- if .Values.backups.volume }}
  backups { folder = "/mnt/backups", every = {{ .Values.backups.every | quote }}, keep = {{ int .Values.backups.keep }} }
  {{- end }}
  {{- with .Values.archive }}{{ if .location }}
  archive { location = {{ quote .location }}, key-file = {{ quote (.keyFile | default "") }} }
  {{- end }}{{ end }}
}
{{ .Values.settings }}
{{- end }}

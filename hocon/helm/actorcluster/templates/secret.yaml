{{- if and .Values.tls.enabled (not .Values.tls.secret) }}
apiVersion: v1
kind: Secret
type: kubernetes.io/tls
metadata:
  name: {{ include "actorcluster.tlsSecret" . }}
  {{- include "actorcluster.metadata" . | nindent 2 }}
  annotations:
    # Like the volumes, the certificates outlive the release, so clients keep working after a restore.
    helm.sh/resource-policy: keep
data:
  {{- with lookup "v1" "Secret" .Release.Namespace (include "actorcluster.tlsSecret" .) }}
  {{- toYaml .data | nindent 2 }}
  {{- else }}
  {{- /* The wildcard also covers later members, and localhost is for kubectl port-forward. */}}
  {{- $service := printf "%s.%s" .Release.Name .Release.Namespace }}
  {{- $hosts := list (printf "*.%s" (include "actorcluster.domain" .)) .Release.Name $service "localhost" }}
  {{- $hosts = concat $hosts (list (printf "%s.svc" $service) (printf "%s.svc.%s" $service .Values.clusterDomain)) }}
  {{- $authority := genCA (printf "%s-ca" .Release.Name) 3650 }}
  {{- $own := genSignedCert (include "actorcluster.commonName" .) (list "127.0.0.1") $hosts 3650 $authority }}
  ca.crt: {{ b64enc $authority.Cert }}
  tls.crt: {{ b64enc $own.Cert }}
  tls.key: {{ b64enc $own.Key }}
  {{- end }}
{{- end }}

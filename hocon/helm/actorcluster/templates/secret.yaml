{{- if and .Values.tls.enabled (not .Values.tls.secret) }}
{{- $name := include "actorcluster.tlsSecret" . }}
{{- $generation := .Values.tls.generation | default 1 | int | toString }}
{{- $issued := lookup "v1" "Secret" .Release.Namespace $name }}
{{- $isKept := and $issued (eq $generation (dig "metadata" "annotations" "actorcluster/generation" "1" $issued)) }}
{{- $stored := lookup "v1" "Secret" .Release.Namespace (printf "%s-ca" .Release.Name) }}
{{- $authority := dict }}
{{- if $stored }}
  {{- $authority = buildCustomCert (get $stored.data "tls.crt") (get $stored.data "tls.key") }}
{{- else if not $issued }}
  {{- $authority = genCA (printf "%s-ca" .Release.Name) 7300 }}
{{- else if not $isKept }}
  {{- fail (printf "The secret %s-ca is missing, so the certificate cannot be renewed: name your own in tls.secret" .Release.Name) }}
{{- end }}
apiVersion: v1
kind: Secret
type: kubernetes.io/tls
metadata:
  name: {{ $name }}
  {{- include "actorcluster.metadata" . | nindent 2 }}
  annotations:
    # Like the volumes, the certificates outlive the release, so clients keep working after a restore.
    helm.sh/resource-policy: keep
    actorcluster/generation: {{ quote $generation }}
data:
  {{- if $isKept }}
  {{- toYaml $issued.data | nindent 2 }}
  {{- else }}
  {{- /* The wildcard also covers later members, and localhost is for kubectl port-forward. Safari refuses more than 825 days. */}}
  {{- $service := printf "%s.%s" .Release.Name .Release.Namespace }}
  {{- $hosts := list (printf "*.%s" (include "actorcluster.domain" .)) .Release.Name $service "localhost" }}
  {{- $hosts = concat $hosts (list (printf "%s.svc" $service) (printf "%s.svc.%s" $service .Values.clusterDomain)) }}
  {{- $own := genSignedCert (include "actorcluster.commonName" .) (list "127.0.0.1") $hosts 820 $authority }}
  ca.crt: {{ b64enc $authority.Cert }}
  tls.crt: {{ b64enc $own.Cert }}
  tls.key: {{ b64enc $own.Key }}
  {{- end }}
{{- if $authority }}
---
# No pod mounts this secret. The chart renews the certificate with it.
apiVersion: v1
kind: Secret
type: kubernetes.io/tls
metadata:
  name: {{ .Release.Name }}-ca
  {{- include "actorcluster.metadata" . | nindent 2 }}
  annotations:
    helm.sh/resource-policy: keep
data:
  tls.crt: {{ b64enc $authority.Cert }}
  tls.key: {{ b64enc $authority.Key }}
{{- end }}
{{- end }}

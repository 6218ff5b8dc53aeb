{{- /* This template renders nothing. It refuses values with which the pods could not serve. */}}

{{- if not (regexMatch "^[a-z]([-a-z0-9]{0,50}[a-z0-9])?$" .Release.Name) }}
  {{- fail "The release's name must begin with a letter, and have at most 52 lowercase letters, digits and '-'" }}
{{- end }}

{{- if and .Values.backups.restore (not .Values.backups.volume) }}
  {{- fail "backups.restore needs backups.volume" }}
{{- end }}

{{- with .Values.archive }}
  {{- if and .restore (not .location) }}
    {{- fail "archive.restore needs archive.location" }}
  {{- else if and .restore $.Values.backups.restore }}
    {{- fail "Set archive.restore or backups.restore, not both" }}
  {{- end }}
{{- end }}

{{- /* A member whose pod is deleted still counts toward the majority. */}}
{{- $before := lookup "apps/v1" "StatefulSet" .Release.Namespace .Release.Name | dig "metadata" "annotations" "actorcluster/members" "0" }}
{{- range $ordinal := untilStep (int .Values.replicas) (int $before) 1 }}
  {{- $name := printf "%s-%d" $.Release.Name $ordinal }}
  {{- if not (has $name $.Values.removedMembers) }}
    {{- fail (printf "Before you lower replicas, run 'actorcluster member remove %s' and list that name in removedMembers" $name) }}
  {{- end }}
{{- end }}

{{- /* This template renders nothing. It refuses values with which the pods could not serve. */}}

{{- if not (regexMatch "^[a-z]([-a-z0-9]{0,50}[a-z0-9])?$" .Release.Name) }}
  {{- fail "The release's name must begin with a letter, and have at most 52 lowercase letters, digits and '-'" }}
{{- end }}

{{- if not (or .Values.tls.enabled .Values.insecure) }}
  {{- fail "Without TLS, any pod could join the cluster: set tls.enabled=true, or accept that with insecure=true" }}
{{- end }}

{{- /* The schema allows these keys, because --reuse-values brings them along, empty. */}}
{{- if or .Values.backups.restore (.Values.archive | default dict).restore }}
  {{- fail "A restore is a command, which no restart repeats: install with maintenance=true, and run it with kubectl exec" }}
{{- end }}

{{- /* A member whose pod is deleted still counts toward the majority. */}}
{{- $before := lookup "apps/v1" "StatefulSet" .Release.Namespace .Release.Name | dig "metadata" "annotations" "actorcluster/members" "0" }}
{{- range $ordinal := untilStep (int .Values.replicas) (int $before) 1 }}
  {{- $name := printf "%s-%d" $.Release.Name $ordinal }}
  {{- if not (has $name $.Values.removedMembers) }}
    {{- fail (printf "Before you lower replicas, run 'actorcluster member remove %s' and list that name in removedMembers" $name) }}
  {{- end }}
{{- end }}

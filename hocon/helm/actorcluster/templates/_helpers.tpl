{{/* Selectors cannot change, so these labels have no version. */}}
{{- define "actorcluster.selector" -}}
app.kubernetes.io/name: actorcluster
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{- define "actorcluster.metadata" -}}
namespace: {{ .Release.Namespace | quote }}
labels:
  {{- include "actorcluster.selector" . | nindent 2 }}
  app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
  app.kubernetes.io/managed-by: {{ .Release.Service }}
{{- end }}

{{/* A pod's host name is its name, followed by this domain. */}}
{{- define "actorcluster.domain" -}}
{{ .Release.Name }}-members.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end }}

{{- define "actorcluster.members" -}}
{{- range $ordinal := until (int .Values.replicas) -}}
{{ if $ordinal }},{{ end }}{{ $.Release.Name }}-{{ $ordinal }}.{{ include "actorcluster.domain" $ }}
{{- end -}}
{{- end }}

{{- define "actorcluster.commonName" -}}
{{ .Values.tls.commonName | default .Release.Name }}
{{- end }}

{{- define "actorcluster.tlsSecret" -}}
{{ .Values.tls.secret | default (printf "%s-tls" .Release.Name) }}
{{- end }}

{{/* The fields of the node's container that are the same during maintenance. */}}
{{- define "actorcluster.container" -}}
image: {{ printf "%s:%s" .Values.image.repository (.Values.image.tag | default .Chart.AppVersion) | quote }}
imagePullPolicy: {{ .Values.image.pullPolicy }}
terminationMessagePolicy: FallbackToLogsOnError
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: { drop: [ALL] }
resources: {{- toYaml .Values.resources | nindent 2 }}
env:
  - name: ACTORCLUSTER_NAME
    valueFrom:
      fieldRef: { fieldPath: metadata.name }
  {{- /* Kubernetes copies this label from the machine to the pod. Without the label, the value is empty. */}}
  - name: ACTORCLUSTER_ZONE
    valueFrom:
      fieldRef: { fieldPath: "metadata.labels['topology.kubernetes.io/zone']" }
  - name: ACTORCLUSTER_MEMBERS
    value: {{ include "actorcluster.members" . }}
  {{- if .Values.insecure }}
  - name: ACTORCLUSTER_INSECURE
    value: "on"
  {{- end }}
  {{- /* For the command line in kubectl exec. */}}
  - name: ACTORCLUSTER_ENDPOINTS
    value: $(ACTORCLUSTER_NAME).{{ include "actorcluster.domain" . }}:2379
  {{- if .Values.tls.enabled }}
  - name: ACTORCLUSTER_CACERT
    value: /mnt/tls/ca.crt
  {{- end }}
  {{- with .Values.env }}{{ toYaml . | nindent 2 }}{{ end }}
volumeMounts:
  - { name: data, mountPath: /var/lib/actorcluster }
  - { name: settings, mountPath: /etc/actorcluster, readOnly: true }
  - { name: tmp, mountPath: /tmp }
  {{- if .Values.tls.enabled }}
  - { name: tls, mountPath: /mnt/tls, readOnly: true }
  {{- end }}
  {{- if .Values.backups.volume }}
  - { name: backups, mountPath: /mnt/backups }
  {{- end }}
  {{- with .Values.volumeMounts }}{{ toYaml . | nindent 2 }}{{ end }}
{{- end }}

{{- define "actorcluster.probe" -}}
httpGet: { path: {{ .path }}, port: http, scheme: {{ ternary "HTTPS" "HTTP" .tls.enabled }} }
timeoutSeconds: 5
{{- end }}

{{/* Not empty if the chart has its admission policy. */}}
{{- define "actorcluster.hasUpgradeGuard" -}}
{{- if and .Values.upgradeGuard (semverCompare ">=1.30.0-0" .Capabilities.KubeVersion.Version) }}yes{{ end }}
{{- end }}

{{/*
Not empty if this upgrade must leave the pods alone: the controller would replace a ready one while a lower one is down, and the admission
policy is not in force yet. The pods are read only if one is down, because an installer may lack that right.
*/}}
{{- define "actorcluster.holdsPods" -}}
{{- $set := lookup "apps/v1" "StatefulSet" .Release.Namespace .Release.Name }}
{{- $replicas := dig "spec" "replicas" 0 $set }}
{{- $isGuarded := and (include "actorcluster.hasUpgradeGuard" .) (dig "metadata" "annotations" "actorcluster/upgrade-guard" "" $set) }}
{{- if and (not $isGuarded) (lt (int (dig "status" "readyReplicas" 0 $set)) (int $replicas)) }}
  {{- $isLowerDown := false }}
  {{- range $ordinal := until (int (min .Values.replicas $replicas)) }}
    {{- $pod := lookup "v1" "Pod" $.Release.Namespace (printf "%s-%d" $.Release.Name $ordinal) }}
    {{- $isReady := false }}
    {{- range dig "status" "conditions" list $pod }}
      {{- if and (eq .type "Ready") (eq .status "True") }}{{ $isReady = true }}{{ end }}
    {{- end }}
    {{- if not $isReady }}{{ $isLowerDown = true }}{{ else if $isLowerDown }}yes{{ end }}
  {{- end }}
{{- end }}
{{- end }}

{{/*
Not empty if the installed chart left the update strategy to Kubernetes. Server-side apply cannot remove that default partition, and
OnDelete is invalid beside it.
*/}}
{{- define "actorcluster.hasDefaultStrategy" -}}
{{- $set := lookup "apps/v1" "StatefulSet" .Release.Namespace .Release.Name }}
{{- if semverCompare "<0.7.0-0" (dig "metadata" "labels" "app.kubernetes.io/version" "0.0.0" $set) }}yes{{ end }}
{{- end }}

{{- /*
The StatefulSet's controller asks no disruption budget, and with parallel pods it replaces one while a lower one is down. This policy
refuses that deletion, and the controller tries again when all pods are available.

Both objects outlive the release. An API server can stop watching StatefulSets for good when the last policy that needs them is deleted,
and would then judge a later release by outdated figures. Without the release's StatefulSet, they refuse nothing.
*/}}
{{- if include "actorcluster.hasUpgradeGuard" . }}
{{- $name := printf "%s.%s.actorcluster" .Release.Name .Release.Namespace }}
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ $name | quote }}
  labels: {{- include "actorcluster.selector" . | nindent 4 }}
  annotations: { helm.sh/resource-policy: keep }
spec:
  paramKind: { apiVersion: apps/v1, kind: StatefulSet }
  matchConstraints:
    namespaceSelector:
      matchLabels: { kubernetes.io/metadata.name: {{ .Release.Namespace | quote }} }
    objectSelector:
      matchLabels: {{- include "actorcluster.selector" . | nindent 8 }}
    resourceRules:
      - { apiGroups: [""], apiVersions: [v1], operations: [DELETE], resources: [pods] }
  variables:
    - name: isGuarded
      expression: >-
        !has(params.metadata.deletionTimestamp) && has(params.metadata.annotations)
        && 'actorcluster/upgrade-guard' in params.metadata.annotations
        && !(has(oldObject.metadata.annotations) && 'actorcluster/unguarded' in oldObject.metadata.annotations)
    - name: serves
      expression: >-
        !has(oldObject.metadata.deletionTimestamp) && oldObject.status.phase == 'Running' && has(oldObject.status.conditions)
        && oldObject.status.conditions.exists(each, each.type == 'Ready' && each.status == 'True')
    - name: areAllAvailable
      expression: "(has(params.status.availableReplicas) ? params.status.availableReplicas : 0) >= params.spec.replicas"
  validations:
    - expression: "!variables.isGuarded || !variables.serves || variables.areAllAvailable"
      message: >-
        Another member is down, so the cluster may need this one for its majority.
        To delete it anyway, first run 'kubectl annotate pod NAME actorcluster/unguarded=yes'
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: {{ $name | quote }}
  labels: {{- include "actorcluster.selector" . | nindent 4 }}
  annotations: { helm.sh/resource-policy: keep }
spec:
  policyName: {{ $name | quote }}
  validationActions: [Deny]
  paramRef:
    name: {{ .Release.Name | quote }}
    namespace: {{ .Release.Namespace | quote }}
    parameterNotFoundAction: Allow
{{- end }}

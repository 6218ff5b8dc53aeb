# src/docs/operations/kubernetes.md describes how to install and operate this chart.

image:
  # The image that you have built from hocon/docker/Dockerfile, with its registry.
  repository: actorcluster
  # Empty: the chart's appVersion.
  tag: ""
  pullPolicy: IfNotPresent
  # Names of secrets.
  pullSecrets: []

# The number of members. New pods join by themselves.
replicas: 3

# Before you lower `replicas`, remove the last members from the cluster, and list their names here.
removedMembers: []

# From Kubernetes 1.30 on, an admission policy pauses an upgrade while a member is down. Turn it on if you may create cluster-wide
# objects. Without it, the chart checks the pods only when an upgrade begins.
upgradeGuard: false

# HOCON on top of the chart's settings. A change restarts the pods one by one.
settings: ""

# Each pod's volume. Kubernetes refuses a change of these values after the installation.
storage:
  size: 10Gi
  # Empty: the default class.
  className: ""

# Lets the pods run without TLS, or with authentication off. Any pod of the Kubernetes cluster can then control this one.
insecure: false

# For clients and between members. Turning it on or off later needs a restart of all pods at once.
tls:
  enabled: true
  # A secret with tls.crt, tls.key and ca.crt. Empty: the chart creates one that is valid for 820 days, and keeps it on upgrades.
  secret: ""
  # Raise this number to renew the chart's own certificate. No pod restarts.
  generation: 1
  # The common name of that certificate; only this name is accepted from other members. Empty: the release's name.
  commonName: ""
  # none or optional. The kubelet's probes have no certificate, so it cannot be required.
  clientCertificates: none

backups:
  # A volume that all pods can write, such as {persistentVolumeClaim: {claimName: backups}}. Empty: no scheduled backups.
  volume: {}
  every: 1h
  keep: 24

archive:
  # s3://BUCKET/PREFIX, azure://CONTAINER/PREFIX, or a folder from `volumeMounts` that all pods share. Empty: no archive.
  location: ""
  # The path of a key file from `volumeMounts`. Empty: no encryption.
  keyFile: ""

# The pods start no node, so that you can work on their volumes with kubectl exec.
maintenance: false

# Serves Kafka clients inside the Kubernetes cluster, on port 9092.
kafka:
  enabled: false

# A PodMonitor for the Prometheus Operator.
monitor:
  enabled: false
  # A secret with the keys username and password, of a user with the role metrics.
  loginSecret: ""
  # The labels by which your Prometheus selects its monitors.
  labels: {}

# The heap is limited to 75% of the memory limit. A CPU limit can delay heartbeats.
resources:
  requests: { cpu: 500m, memory: 1Gi }
  limits: { memory: 1Gi }

# An existing service account, such as one with a cloud role for the archive. Empty: the namespace's default.
serviceAccountName: ""

# On OpenShift, set runAsUser, runAsGroup and fsGroup to null.
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 1654
  runAsGroup: 1654
  fsGroup: 1654
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: { type: RuntimeDefault }

# Empty: the pods prefer different machines and zones.
affinity: {}
nodeSelector: {}
tolerations: []
priorityClassName: ""
podAnnotations: {}
podLabels: {}

# Added to the node's container, for example for secrets, saga definitions or OpenTelemetry.
env: []
volumes: []
volumeMounts: []

# The DNS suffix of the Kubernetes cluster.
clusterDomain: cluster.local

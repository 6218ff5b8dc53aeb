apiVersion: v2
name: actorcluster
description: A Raft-replicated data platform with keys, topics, sagas, workflows and read models
type: application
version: 0.13.0
appVersion: 0.13.0
kubeVersion: ">=1.25.0-0"

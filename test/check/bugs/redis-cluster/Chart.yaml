apiVersion: v2
name: redis-cluster
description: A Redis Cluster of three shards
version: 2.0.0

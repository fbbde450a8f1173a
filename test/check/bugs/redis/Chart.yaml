apiVersion: v2
name: redis
description: Redis without replication, which flushes every write before it acknowledges it
version: 2.0.0

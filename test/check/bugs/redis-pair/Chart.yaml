apiVersion: v2
name: redis-pair
description: A Redis primary and a replica, which swap their roles when the primary is stopped
version: 2.0.0

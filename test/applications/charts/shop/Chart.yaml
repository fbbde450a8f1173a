apiVersion: v2
name: shop
version: 1.0.0
description: An autoscaled Deployment with a Secret of the user, and a PostgreSQL with a set of replicas.

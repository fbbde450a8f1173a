apiVersion: v2
name: forge
version: 1.0.0
description: The application is the set. Its PostgreSQL, its cache and its workers are Deployments.

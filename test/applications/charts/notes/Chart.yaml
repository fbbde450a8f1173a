apiVersion: v2
name: notes
version: 1.0.0
description: Files on the PVC of a Deployment, a Redis, and a CronJob that tidies the files.

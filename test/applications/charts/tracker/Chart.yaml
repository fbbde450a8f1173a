apiVersion: v2
name: tracker
version: 1.0.0
description: One set has all data. A Deployment, a CronJob and a migration hook are its clients.

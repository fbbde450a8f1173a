apiVersion: v2
name: postgres
description: One PostgreSQL server with a generated password
version: 2.0.0

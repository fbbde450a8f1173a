apiVersion: v2
name: guestbook
description: Redis with replicas and a web page, written as popular charts are
version: 1.0.0
appVersion: '7'

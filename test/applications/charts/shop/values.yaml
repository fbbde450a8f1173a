title: first
existingSecret: own-key

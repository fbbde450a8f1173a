# Tells `ordinal check --config` how to store a note in notes.yaml, and how to list all notes.
filename: [notes.yaml]
http:
  store: statefulset/notes
  port: 8080
  write: { request: POST /note-$ID, status: 200 }
  read: GET /
  ids: 'note-(\d+);'

- id: ordinal-lint
  name: ordinal lint
  description: Finds changes to the applications of a GitOps repository that lose data.
  entry: ordinal lint --since HEAD
  language: node
  # It finds the changed applications itself, also those whose files are only deleted.
  pass_filenames: false
  always_run: true

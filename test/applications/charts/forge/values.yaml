title: first

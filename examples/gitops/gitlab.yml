# Lints each merge request of a GitOps repository. Add it to .gitlab-ci.yml. The image needs Node.js, git,
# helm, and kustomize or kubectl. The job expects Ordinal's package from `npm pack` in the folder tools.
ordinal:
  image: registry.example.com/you/with-node-and-helm
  rules:
    - if: $CI_PIPELINE_SOURCE == "merge_request_event"
  variables:
    GIT_DEPTH: '0'
  before_script:
    - npm install --global ./tools/ordinalset-0.2.0.tgz
  script:
    # A pipeline for merged results has the newest commit of the target branch as its base.
    - ordinal lint --since "${CI_MERGE_REQUEST_TARGET_BRANCH_SHA:-$CI_MERGE_REQUEST_DIFF_BASE_SHA}"

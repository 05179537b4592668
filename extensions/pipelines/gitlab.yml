---
# Copy this file to .gitlab-ci.yml, and name your clusters in both lists. docs/pipelines.md explains the environments.
spec:
  inputs:
    cluster:
      options: [staging, production]
      default: staging
    playbook:
      options: [site, upgrade]
      default: site
    digest:
      description: The digest of the plan in the merge request
      regex: ^([0-9a-f]{10}-[0-9a-f]{10})?$
      default: ""
---
default:
  image: python:3.13
  tags: [clusters] # a runner that reaches the hosts
  before_script:
    - pip install --requirement requirements.txt

.each_cluster:
  parallel:
    matrix:
      - CLUSTER: [staging, production]

.results:
  artifacts:
    paths: [results/]
    expose_as: results
    access: developer
    when: always

plan:
  extends: [.each_cluster, .results]
  rules:
    - if: $CI_PIPELINE_SOURCE == "merge_request_event"
      when: manual # the branch gets the key of the hosts, so read it first
  environment:
    name: $CLUSTER-plan
  script:
    - ./cluster-job plan "$CLUSTER"

apply:
  extends: .results
  rules:
    - if: $CI_PIPELINE_SOURCE == "web" && $CI_COMMIT_BRANCH == $CI_DEFAULT_BRANCH
  variables:
    CLUSTER: $[[ inputs.cluster ]]
    PLAYBOOK: $[[ inputs.playbook ]]
    DIGEST: $[[ inputs.digest ]]
  environment:
    name: $CLUSTER
  timeout: 6h
  script:
    - ./cluster-job apply "$CLUSTER" "$PLAYBOOK" "$DIGEST"

drift:
  extends: [.each_cluster, .results]
  rules:
    - if: $CI_PIPELINE_SOURCE == "schedule" && $CI_COMMIT_BRANCH == $CI_DEFAULT_BRANCH
  environment:
    name: $CLUSTER
    action: verify
  script:
    - ./cluster-job drift "$CLUSTER"

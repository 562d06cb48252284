# Copy this file to .gitlab-ci.yml, or include it there, and add a nightly pipeline schedule. Set the first three variables, and replace
# "make" by the command that builds your service. The sandbox needs a runner with privileged = true.
.chaos:
  image: golang:1.27
  timeout: 1h
  variables:
    CHAOS_SYSTEM: service.yaml
    CHAOS_REPOSITORY: https://gitlab.example.com/YOUR_GROUP/chaosctl.git
    CHAOS_COMMIT: main
  before_script:
    - tool=$(mktemp -d)
    # The token opens a private copy, and goes only to this GitLab.
    - login="$CI_SERVER_PROTOCOL://gitlab-ci-token:$CI_JOB_TOKEN@${CI_SERVER_URL#*://}"
    - git -c "url.$login/.insteadOf=${CI_SERVER_URL:-none}/" clone --quiet -- "$CHAOS_REPOSITORY" "$tool"
    - git -C "$tool" checkout --quiet "$CHAOS_COMMIT" --
    - make -C "$tool" deps build
    - export PATH="$tool/bin:$PATH"
  script:
    - make
    - '"$tool/deploy/ci/job"'
  artifacts:
    when: always
    expire_in: 30 days
    paths:
      - chaos-results/site
      - chaos-results/reproducers
      - chaos-results/junit
    reports:
      junit: chaos-results/junit/*.xml

chaos-regressions:
  extends: .chaos
  variables:
    CHAOS_MODE: regressions
    CHAOS_REGRESSIONS: regressions
  rules:
    - if: $CI_PIPELINE_SOURCE == "merge_request_event"
    - if: $CI_PIPELINE_SOURCE == "push" && $CI_OPEN_MERGE_REQUESTS == null

chaos-search:
  extends: .chaos
  variables:
    CHAOS_MODE: search
    CHAOS_DURATION: 30m
  artifacts:
    expire_in: never # a search may have the only evidence of a rare failure
  rules:
    - if: $CI_PIPELINE_SOURCE == "schedule" || $CI_PIPELINE_SOURCE == "web"

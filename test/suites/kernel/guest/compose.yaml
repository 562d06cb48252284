# The service starts only if it sees its limits. With LEAKS=true, it exceeds its memory after a restart.
services:
  store:
    image: ./store.tar
    expose: [80]
    mem_limit: 64m
    pids_limit: 99
    entrypoint: [sh, -exc]
    command:
      - |
        grep -x 0::/ /proc/self/cgroup
        grep -x 1 /sys/fs/cgroup/cgroup.procs
        grep -x 67108864 /sys/fs/cgroup/memory.max
        grep -x 99 /sys/fs/cgroup/pids.max
        set +x
        while ${LEAKS:-false} && test -e /data/rows; do leak=x$$leak$$leak; done
        exec store

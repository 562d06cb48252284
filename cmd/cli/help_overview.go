package cli

// The overviews are the first help that a user sees. Each fits a terminal of 80 columns and 24 lines, with the prompt.

const appOverview = `chaosctl injects faults into a service and checks that it keeps its guarantees.

COMMANDS
   init          write a description of your service
   check-system  check that a description works
   run           inject faults, and judge what the clients saw
   show          explain a failure
   minimize      shrink a failure to a reliable reproducer
   replay        run a reproducer, and say whether its failure is fixed
   report        draw the results on web pages
   crash-points  interrupt a command or a migration, and check what is left
   up            start a cluster for your own tests, which inject the faults
   doctor        list the faults that this host can inject

EXAMPLES
   chaosctl run --system my-service.yaml
   chaosctl crash-points --system postgres -- python manage.py migrate
   chaosctl run --fault kill_primary_mid_write --cycles 50   # on ai-memory

Run "chaosctl help all" for all commands, and "chaosctl help COMMAND" for flags.
` + manualPlace

const manualPlace = "The manual is docs/README.md, in the repository and PREFIX/share/doc/chaosctl.\n"

const runOverview = `run a campaign: inject faults into a service and check its guarantees

EXAMPLES
   chaosctl run --system my-service.yaml --for 2m --fail-fast
   chaosctl run --system my-service.yaml -- pytest   # sweep your API tests
   chaosctl run --system my-service.yaml --fault 'partition(for=2s)' --cycles 5
   chaosctl run --fault kill_primary_mid_write --cycles 50   # on ai-memory

FLAGS
   --system SYSTEM  test a description or built-in system (default: ai-memory)
   --for DURATION   start cycles for DURATION (default: 10m for the search)
   --fault FAULT    inject FAULT; without it, chaosctl searches for faults
   --cycles N       run N cycles per fault (default: 50 with --fault)
   --parallel N     run N cycles at a time, each on its own cluster
   --set KEY=VALUE  change a setting of the system
   --fail-fast      stop at the first failed cycle
   --id NAME        store the campaign in runs/NAME
   --output FORMAT  print the result as text, json, jsonl or junit

EXIT STATUS
   0 pass  1 fail  2 usage error  3 inconclusive  4 refused  5 fault not healed

Run "chaosctl help run" for all flags, and "chaosctl faults" for the faults.
`

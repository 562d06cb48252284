package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"

	"chaosctl/metrics"
)

func replay(logPath string, args ...string) (metrics.Repetition, error) {
	return replayWith(logPath, append([]string{"--for", replayLimit.String()}, args...)...)
}

// replayWith leaves the time limit to its arguments.
func replayWith(logPath string, args ...string) (metrics.Repetition, error) {
	var output struct{ Replay metrics.Repetition }
	err := ask(logPath, &output, append([]string{"replay"}, args...)...)
	if err == nil && output.Replay.Outcome == "" {
		err = fmt.Errorf("chaosctl replay has no result: see %s", logPath)
	}
	return output.Replay, err
}

// ask runs the current build and decodes its output. Its exit status only repeats that.
func ask(logPath string, output any, args ...string) error {
	log, err := os.OpenFile(logPath, os.O_WRONLY|os.O_APPEND, 0)
	if err != nil {
		return err
	}
	defer log.Close()
	cmd := exec.Command(currentBuild, append(args, "--output", "json")...)
	cmd.Stderr = log
	text, status := cmd.Output()
	if err := json.Unmarshal(text, output); err != nil {
		return errors.Join(fmt.Errorf("chaosctl %s has no result: see %s", args[0], logPath), status)
	}
	return nil
}

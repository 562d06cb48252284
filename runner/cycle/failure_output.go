package cycle

import (
	"os"
	"path/filepath"
	"strings"

	"chaosctl/internal/files/private"
	"chaosctl/metrics/history"
	"chaosctl/runner/cycle/output"
)

// logsOf returns the logs in the folder of a cluster, also those of jobs and clients.
func logsOf(dir string, h *history.History) (logs []output.Log) {
	entries, _ := os.ReadDir(dir) // without a folder, no node has started
	for _, entry := range entries {
		name, isLog := strings.CutSuffix(entry.Name(), ".log")
		if !isLog || !entry.Type().IsRegular() {
			continue
		}
		log := output.Log{Path: filepath.Join(dir, entry.Name()), Node: -1, Label: name, Role: name}
		for node := range h.Expectations.Nodes {
			if name == history.NodeName(node) {
				log.Node = node
				log.Label = h.Roles.Label(node)
				log.Role = "role " + h.Roles.Of(node).Name
			}
		}
		logs = append(logs, log)
	}
	return logs
}

// unusualOutput selects the lines for the history of a failed cycle, whose cluster has stopped.
func unusualOutput(p *plan, rec *recorder, logs *logState) []history.OutputLine {
	selection := output.Selection{Start: rec.started, Redact: p.Redactor.Text}
	disturbed := logs.disturbed
	if disturbed.IsZero() { // the load alone has caused the failure
		disturbed = rec.started
		for _, s := range rec.history.Stages {
			if s.Name == history.LoadStage {
				disturbed = rec.started.Add(s.Began)
				break
			}
		}
	}
	selection.AddLogs(logsOf(p.dir(), &rec.history), disturbed)
	return selection.Lines()
}

// keepMergedLog writes the logs of a cycle with their times into the folder of its kept logs.
func keepMergedLog(p *plan, rec *recorder, to string) error {
	text := output.Merge(logsOf(p.dir(), &rec.history), rec.started, rec.history.FaultWindows)
	if text == "" {
		return nil
	}
	if err := private.MkdirAll(to, private.FolderMode); err != nil {
		return err
	}
	return private.WriteFile(filepath.Join(to, output.MergedFile), []byte(p.Redactor.Text(text)))
}

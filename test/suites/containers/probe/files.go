package main

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"

	"chaosctl/test/suites/containers/plan"
)

func writeFiles(s plan.Service) plan.Report {
	facts := plan.Report{}
	for i, folder := range s.Folders {
		path := filepath.Join(folder, fmt.Sprint(s.Name, i))
		facts["write "+folder] = outcome(os.WriteFile(path, []byte(folder), 0o666))
	}
	return facts
}

func listFiles(s plan.Service) plan.Report {
	facts := plan.Report{}
	for _, folder := range s.Folders {
		_ = filepath.WalkDir(folder, func(path string, _ fs.DirEntry, _ error) error { // describeFile meets the same error
			facts["file "+path] = describeFile(path)
			return nil
		})
	}
	return facts
}

func describeFile(path string) string {
	var stat syscall.Stat_t
	if err := syscall.Stat(path, &stat); err != nil {
		return outcome(err)
	}
	return fmt.Sprintf("%d:%d %o %s", stat.Uid, stat.Gid, stat.Mode&^syscall.S_IFMT, readFile(path))
}

func readFile(path string) string {
	text, err := os.ReadFile(path)
	if err != nil {
		return outcome(err)
	}
	return string(text)
}

func tryOpen(path string) string {
	file, err := os.OpenFile(path, os.O_WRONLY|syscall.O_NOCTTY, 0)
	if err == nil {
		file.Close()
	}
	return outcome(err)
}

// outcome leaves out the paths and addresses in an error, which differ between runs.
func outcome(err error) string {
	if err == nil {
		return "ok"
	}
	if errno, isErrno := errors.AsType[syscall.Errno](err); isErrno {
		return errno.Error()
	}
	return err.Error()
}

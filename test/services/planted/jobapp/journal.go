package main

import (
	"encoding/json"
	"errors"
	"log"
	"os"
	"path/filepath"
	"syscall"
	"time"

	"planted/internal/bug"
	"planted/internal/disk"
)

const checkpointEvery = 500

type machine[Event any] interface {
	apply(Event)
}

type numbered[T any] struct {
	Sequence int
	Data     T
}

// journal makes the exported fields of a state durable, as a checkpoint and the events since.
type journal[Event any] struct {
	state                   machine[Event]
	logPath, checkpointPath string
	file                    *os.File
	sequence                int
}

func (j *journal[Event]) open(dir string, state machine[Event]) error {
	j.state = state
	j.logPath = filepath.Join(dir, "journal")
	j.checkpointPath = filepath.Join(dir, "checkpoint")
	data, err := disk.Read(j.checkpointPath)
	if err != nil {
		return err
	}
	if data != nil {
		saved := numbered[any]{Data: state}
		if err := json.Unmarshal(data, &saved); err != nil {
			return err
		}
		j.sequence = saved.Sequence
	}
	if err := j.replay(); err != nil {
		return err
	}
	return j.checkpoint()
}

func (j *journal[Event]) replay() error {
	data, err := disk.Read(j.logPath)
	if err != nil && !bug.Is("read_error_ends_replay") {
		return err
	}
	records, _ := disk.Records(data) // A torn tail was never acknowledged.
	for _, record := range records {
		var event numbered[Event]
		if err := json.Unmarshal(record, &event); err != nil {
			return err
		}
		if event.Sequence > j.sequence || bug.Is("replay_twice") {
			j.state.apply(event.Data)
			j.sequence = event.Sequence
		}
	}
	return nil
}

func (j *journal[Event]) checkpoint() error {
	data, err := json.Marshal(numbered[any]{j.sequence, j.state})
	if err != nil {
		return err
	}
	if err := disk.Replace(j.checkpointPath, data, true); err != nil {
		return err
	}
	j.file, err = disk.RestartLog(j.file, j.logPath, nil)
	return err
}

// commit stores and applies an event. A disk error leaves the files unknown, so it ends the process.
func (j *journal[Event]) commit(event Event) {
	if err := j.append(event); err != nil {
		log.Fatalf("journal: %v", err)
	}
	j.state.apply(event)
	if j.sequence%checkpointEvery != 0 {
		return
	}
	if err := j.checkpoint(); err != nil {
		log.Fatalf("checkpoint: %v", err)
	}
}

func (j *journal[Event]) append(event Event) error {
	j.sequence++
	record, err := json.Marshal(numbered[Event]{j.sequence, event})
	if err != nil {
		return err
	}
	frame := disk.Frame(record)
	_, err = j.file.Write(frame)
	for errors.Is(err, syscall.ENOSPC) && bug.Is("partial_write_kept") {
		time.Sleep(100 * time.Millisecond)
		_, err = j.file.Write(frame)
	}
	if err != nil {
		return err
	}
	err = j.file.Sync()
	if err != nil && bug.Is("sync_error_ignored") {
		log.Printf("leave the record to the next sync: %v", err)
		return nil
	}
	return err
}

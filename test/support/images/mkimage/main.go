// Command mkimage builds an image from the files of this host, and stores it as docker save does.
package main

import (
	"cmp"
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"strconv"
	"strings"

	"chaosctl/test/support/images"
)

func main() {
	image := images.Image{Dirs: map[string]int{}}
	appendTo := func(list *[]string) func(string) error {
		return func(value string) error { *list = append(*list, value); return nil }
	}
	out := flag.String("o", "image.tar", "write the image to `FILE`")
	flag.StringVar(&image.Tag, "tag", "", "call the image `NAME:TAG`")
	flag.Func("program", "add `PROGRAM[:TARGET]` and its libraries", appendTo(&image.Programs))
	flag.Func("copy", "add the file or folder `SOURCE[:TARGET]` and its libraries", appendTo(&image.Copy))
	flag.Func("dir", "add the folder `PATH[:UID]`", func(value string) (err error) {
		path, owner, _ := strings.Cut(value, ":")
		image.Dirs[path], err = strconv.Atoi(cmp.Or(owner, "0"))
		return err
	})
	flag.Func("config", "set Entrypoint, Cmd, Env, User, Volumes and so on from `JSON`", func(value string) error {
		return json.Unmarshal([]byte(value), &image.Config)
	})
	flag.Parse()
	if err := image.Write(*out); err != nil {
		fmt.Fprintln(os.Stderr, "error:", err)
		os.Exit(1)
	}
}

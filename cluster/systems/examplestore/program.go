package examplestore

import (
	"context"
	"errors"
	"io"
	"strings"

	"chaosctl/cluster"
)

// Program returns the child process that runs a node.
func Program() cluster.Program {
	return cluster.Program{Name: "example-store", Main: func(ctx context.Context, args []string, _ io.Reader, _ io.Writer) error {
		if len(args) < 2 || len(args) > 3 {
			return errors.New("give the node's address, its folder and the addresses of its peers")
		}
		return Serve(ctx, args[0], args[1], strings.FieldsFunc(strings.Join(args[2:], ""), func(r rune) bool { return r == ',' }))
	}}
}

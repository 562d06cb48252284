// Package contract tests that ai-memory behaves as clients of ai-memory 0.6.0 expect. It runs the real program,
// replays recorded HTTP exchanges and commands, and checks further behaviour that clients rely on.
//
// server/docs/compatibility.md lists the intended differences.
package contract

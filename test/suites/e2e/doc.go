// Package e2e runs chaosctl as users do: whole campaigns with real servers in real sandboxes, as root and as an
// ordinary user. The tests know only command lines, files and exit statuses. They need the build tag e2e.
package e2e

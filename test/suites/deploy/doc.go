// Package deploy tests make install, make dist, and the files in deploy/ with the programs for which they are made: dpkg, sh with
// the environment of cron, systemd and Prometheus.
package deploy

//go:build !long

package needs

const hasLongTag = false

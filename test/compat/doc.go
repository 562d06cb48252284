// Package compat checks that programs and data of released commits work with this tree. See docs/contributing/releasing.md.
package compat

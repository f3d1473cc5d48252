//go:build !linux

package main

// slackenTimers does nothing: other systems gather timers by themselves.
func slackenTimers() {}

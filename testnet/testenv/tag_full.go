//go:build full

package testenv

const hasFullTag = true

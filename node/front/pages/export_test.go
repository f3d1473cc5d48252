package pages

// Patterns returns the patterns of the route table.
func Patterns() (all []string) {
	for _, r := range routes() {
		all = append(all, r.pattern)
	}
	return all
}

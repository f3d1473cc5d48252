package locales

// ScopeContext is the context of the meanings of scopes.
const ScopeContext = scopeContext

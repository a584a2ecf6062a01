// The variables that are visible at a point of a program, and the names that are still free there.
'use strict';

class Scope {
  variables = [];

  /** Names that are declared here, or used here for an outer variable, which a later declaration would hide. */
  takenNames = new Set();

  constructor(parent, isFunction) {
    this.parent = parent;
    this.isFunction = isFunction;
  }

  /** This scope and those around it, up to the one of the function: the way that a `var` is hoisted. */
  hoistingPath() {
    return this.isFunction ? [this] : [this, ...this.parent.hoistingPath()];
  }

  add(variable) {
    this.variables.push(variable);
    this.takenNames.add(variable.name);
    return variable;
  }

  markUsed(variable) {
    this.takenNames.add(variable.name);
    if (!this.variables.includes(variable)) {
      this.parent?.markUsed(variable);
    }
  }

  visibleVariables() {
    const isVisible = (outer) => !this.variables.some((variable) => variable.name === outer.name);
    return [...this.variables, ...this.parent?.visibleVariables().filter(isVisible) ?? []];
  }
}

module.exports = { Scope };

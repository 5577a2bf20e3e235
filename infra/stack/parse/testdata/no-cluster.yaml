config:
  weir:clutser: {}

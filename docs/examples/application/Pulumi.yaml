name: application
description: An application's topics, managed with its own login
runtime: {name: python, options: {virtualenv: venv}}
options: {refresh: always}
plugins:
  providers:
    - {name: weir, path: /usr/lib/weir}

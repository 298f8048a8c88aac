services:
  root: {init: true, ulimits: {nofile: {soft: 1024, hard: 4096}}}
  base: {extends: root, volumes: ["./work:/work"], stop_grace_period: 1m30s}

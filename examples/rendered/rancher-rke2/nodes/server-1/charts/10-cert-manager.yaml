# Installs or upgrades cert-manager. Rendered by rancher-gen; install.sh applies it on a server.
apiVersion: helm.cattle.io/v1
kind: HelmChart
metadata:
  name: cert-manager
  namespace: kube-system
spec:
  repo: "https://charts.jetstack.io"
  chart: cert-manager
  version: "v1.20.2"
  targetNamespace: cert-manager
  createNamespace: true
  # The default would uninstall a failed release, and so delete its data.
  failurePolicy: abort
  valuesContent: |
    "crds":
      "enabled": true

# Installs or upgrades rancher. Rendered by rancher-gen; install.sh applies it on a server.
apiVersion: helm.cattle.io/v1
kind: HelmChart
metadata:
  name: rancher
  namespace: kube-system
spec:
  repo: "https://releases.rancher.com/server-charts/latest"
  chart: rancher
  version: "2.14.3"
  targetNamespace: cattle-system
  createNamespace: true
  # The default would uninstall a failed release, and so delete its data.
  failurePolicy: abort
  valuesContent: |
    "hostname": "rancher.example.com"
    "replicas": 3
    "ingress":
      "ingressClassName": "traefik"
      "tls":
        "source": "rancher"
    "antiAffinity": "required"

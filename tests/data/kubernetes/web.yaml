# In place of the ingress controller: a web server on port 80 of each node, which answers with the node's name.
apiVersion: apps/v1
kind: DaemonSet
metadata: {name: web, namespace: kube-system}
spec:
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec:
      terminationGracePeriodSeconds: 0
      containers:
        - name: web
          image: lab.invalid/busybox:1
          command: [/busybox, sh, -c, 'echo "$NODE" >/index.html; exec /busybox httpd -f -p 8000 -h /']
          env: [{name: NODE, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}]
          ports: [{containerPort: 8000, hostPort: 80}]
---
apiVersion: v1
kind: Service
metadata: {name: web, namespace: kube-system}
spec: {type: NodePort, clusterIP: 10.43.0.80, selector: {app: web}, ports: [{port: 80, targetPort: 8000, nodePort: 30080}]}
---
# A drain has to move this pod.
apiVersion: apps/v1
kind: ReplicaSet
metadata: {name: worker, namespace: kube-system}
spec:
  selector: {matchLabels: {app: worker}}
  template:
    metadata: {labels: {app: worker}}
    spec:
      terminationGracePeriodSeconds: 0
      containers: [{name: worker, image: "lab.invalid/busybox:1"}]

FROM node:26-slim
WORKDIR /app
COPY package.json package-lock.json ./
RUN npm ci --omit=dev
COPY . .
RUN node build.cjs
USER node
CMD ["node", "server.cjs"]

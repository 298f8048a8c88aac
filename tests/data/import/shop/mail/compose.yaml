services:
  mail: {image: "example.com/mail:${MAIL_TAG}", restart: "on-failure:5", volumes: ["./spool:/spool"]}

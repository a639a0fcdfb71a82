# An application behind Traefik 3, whose users log in to the dashboard of Patronus. For the file provider; change the names:
#
#   app.example.org              the application: patronusctl app add NAME --host app.example.org
#   127.0.0.1:3000               its server
#   dashboard.example.org        the dashboard's load balancer: PATRONUS_PUBLIC_URL
#   /etc/traefik/patronus-ca.crt the authority of the load balancer's certificate
#
# The entry point must not trust forwarded headers of clients, which is the default. The rule about Upgrade lets only WebSockets have a
# tunnel: nobody checks what a client sends through it.
http:
  routers:
    # Where the dashboard sends the browser after the login, and where users log out.
    app-login:
      rule: Host(`app.example.org`) && (Path(`/_patronus/login`) || Path(`/_patronus/logout`))
      priority: 3000
      service: patronus
      tls: {}
      # Not logged: the URL contains a login code, which stays valid for up to a minute if no node answers.
      observability:
        accessLogs: false

    # The nodes decide who may open which path: patronusctl app rule add --help.
    app:
      rule: Host(`app.example.org`) && (!HeaderRegexp(`Upgrade`, `.`) || HeaderRegexp(`Upgrade`, `(?i)^websocket$`))
      priority: 1000
      middlewares: [patronus-clean, patronus-check]
      service: app
      tls: {}

  middlewares:
    # The client's own headers go first. Applications take them for a proxy's word about the user, the client or the path.
    patronus-clean:
      headers:
        customRequestHeaders:
          Remote_User: ""
          Remote_Username: ""
          Remote_Email: ""
          Remote_Role: ""
          Remote_Name: ""
          Remote_Groups: ""
          Forwarded: ""
          X-Forwarded-User: ""
          X-Forwarded-Email: ""
          X-Forwarded-Groups: ""
          X-Forwarded-Preferred-Username: ""
          X-Forwarded-Prefix: ""
          X-WEBAUTH-USER: ""
          X-WEBAUTH-EMAIL: ""
          X-WEBAUTH-FULLNAME: ""
          X-Auth-Request-User: ""
          X-Auth-Request-Email: ""
          X-Remote-User: ""
          X-Client-IP: ""
          True-Client-IP: ""
          X-Script-Name: ""
          Script_Name: ""
          Path_Info: ""
          X-Original-URL: ""
          X-Rewrite-URL: ""

    patronus-check:
      forwardAuth:
        address: https://dashboard.example.org/api/v1/auth/check?client=x-real-ip
        tls:
          ca: /etc/traefik/patronus-ca.crt
        # Cookie and Authorization: what the application may see of them.
        authResponseHeaders: [Remote-User, Remote-Username, Remote-Email, Remote-Role, Remote-Name, Remote-Groups, Cookie, Authorization]

  services:
    app:
      loadBalancer:
        servers:
          - url: http://127.0.0.1:3000
    patronus:
      loadBalancer:
        passHostHeader: false
        serversTransport: patronus
        servers:
          - url: https://dashboard.example.org

  serversTransports:
    patronus:
      rootCAs: [/etc/traefik/patronus-ca.crt]

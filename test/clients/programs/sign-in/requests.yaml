signIn:
  - name: login
    request: POST /login
    json: { password: right }
requests:
  - request: GET /me
    headers: &session { authorization: "{{login.body.token}}" }
  - request: POST /login
    json: { password: wrong }
    status: 401
  - { request: POST /unpin, headers: *session, json: {} }
  - { request: POST /pin, headers: *session, json: {} }
  - { name: invite, request: POST /invite, headers: *session, json: { to: "{{email}}" } }
  - { request: POST /join, headers: *session, json: { key: "{{invite.mail.key}}" } }
  - { request: POST /logout, headers: *session, json: {} }

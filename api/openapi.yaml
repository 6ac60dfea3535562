openapi: 3.1.0
info:
  title: skerry
  version: '1'
  description: |
    The HTTP door of a gateway. Every gateway answers for the whole site. docs/api.md has the promises, and examples.

    - HEAD goes where GET goes. A body for a route under /v1 may come as gzip, and long answers go so to who takes it.
    - A parameter or a field that a route does not have is refused.
    - A field that is null counts as left out. So does an empty parameter, but for `id`, `series`, `step` and `agg`.
    - An integer is written without a fraction or an exponent: 8, not 8.0.
    - Lengths of texts are in bytes of UTF-8. Names and notes have no control characters.
    - Answers have exactly the fields that are named here. A later version may add some: let your program pass over them.
security: [{token: [viewer]}]

paths:
  /v1/readings:
    get:
      summary: All readings, in the order in which they entered the site
      parameters:
        - $ref: '#/components/parameters/after'
        - $ref: '#/components/parameters/devices'
        - $ref: '#/components/parameters/resources'
        - $ref: '#/components/parameters/from'
        - $ref: '#/components/parameters/to'
        - $ref: '#/components/parameters/cursor'
        - $ref: '#/components/parameters/format'
        - $ref: '#/components/parameters/consistency'
        - name: limit
          in: query
          schema: {anyOf: [{type: integer, minimum: 1, maximum: 100000}, {const: all}], default: 1000}
      responses:
        '200': {$ref: '#/components/responses/Readings'}
        4XX: {$ref: '#/components/responses/Problem'}
        5XX: {$ref: '#/components/responses/Problem'}
    post:
      summary: Store a SenML pack, whole or not at all
      security: [{token: [operator]}]
      parameters:
        - {name: id, in: query, description: A key by which the pack is known when it comes again., schema: {type: string, minLength: 1, maxLength: 64}}
      requestBody:
        required: true
        content:
          application/senml+json:
            schema: {$ref: '#/components/schemas/Pack'}
            example: [{'n': pump-7/temperature, u: Cel, v: 21.6}]
          application/senml+cbor: {}
      responses:
        '200':
          description: It is on the disks of a majority.
          content: {application/json: {schema: {$ref: '#/components/schemas/Stored'}}}
        '409': {$ref: '#/components/responses/Problem', description: "The key was used for other content."}
        4XX: {$ref: '#/components/responses/Problem'}
        5XX: {$ref: '#/components/responses/Problem'}
  /v1/readings/{device}/{resource}:
    get:
      summary: One series by time, or one value for each window of time
      parameters:
        - $ref: '#/components/parameters/from'
        - $ref: '#/components/parameters/to'
        - $ref: '#/components/parameters/limit'
        - $ref: '#/components/parameters/cursor'
        - $ref: '#/components/parameters/order'
        - $ref: '#/components/parameters/format'
        - $ref: '#/components/parameters/consistency'
        - {name: device, in: path, required: true, description: Each / in it is written %2F., schema: {type: string, minLength: 1}, example: pump-7}
        - {name: resource, in: path, required: true, schema: {type: string, minLength: 1}, example: temperature}
        - {name: step, in: query, description: "Gives windows: by time, as json, jsonl or csv.", schema: {$ref: '#/components/schemas/Step'}, example: 5m}
        - {name: agg, in: query, description: Needs step., schema: {enum: [avg, min, max, count, last, increase], default: avg}}
      responses:
        '200':
          description: Readings, or with step windows. A series that does not exist is empty.
          headers: {Skerry-Next: {$ref: '#/components/headers/Next'}}
          content:
            application/json: {schema: {oneOf: [{$ref: '#/components/schemas/Readings'}, {$ref: '#/components/schemas/Windows'}]}}
            application/senml+json: {schema: {$ref: '#/components/schemas/Pack'}}
            application/jsonl: {}
            text/csv: {}
            application/vnd.apache.parquet: {}
        4XX: {$ref: '#/components/responses/Problem'}
        5XX: {$ref: '#/components/responses/Problem'}
  /v1/windows:
    get:
      summary: The windows, or the changes, of many series, in columns
      description: Give series or patterns, not both. Give step, or changes=true without step and agg.
      parameters:
        - $ref: '#/components/parameters/series'
        - $ref: '#/components/parameters/devices'
        - $ref: '#/components/parameters/resources'
        - $ref: '#/components/parameters/from'
        - $ref: '#/components/parameters/to'
        - $ref: '#/components/parameters/limit'
        - $ref: '#/components/parameters/cursor'
        - $ref: '#/components/parameters/consistency'
        - {name: step, in: query, schema: {$ref: '#/components/schemas/Step'}, example: 5m}
        - name: agg
          in: query
          schema: {type: string, pattern: '^(avg|min|max|count|last|increase)(,(avg|min|max|count|last|increase))*$', default: avg}
          example: avg,min,max,count,last,increase
        - {name: tz, in: query, description: The time zone in which days begin., schema: {type: string, default: UTC}, example: Europe/Oslo}
        - {name: by, in: query, description: Which time of a reading counts., schema: {enum: [time, received], default: time}}
        - {name: changes, in: query, description: Gives the readings that differ from the one before., schema: {type: boolean, default: false}}
      responses:
        '200':
          description: At most 200 series.
          content: {application/json: {schema: {$ref: '#/components/schemas/Curves'}}}
        4XX: {$ref: '#/components/responses/Problem'}
        5XX: {$ref: '#/components/responses/Problem'}
  /v1/latest:
    get:
      summary: The latest reading of each series, by device and resource
      parameters:
        - $ref: '#/components/parameters/series'
        - $ref: '#/components/parameters/devices'
        - $ref: '#/components/parameters/resources'
        - $ref: '#/components/parameters/find'
        - $ref: '#/components/parameters/after'
        - $ref: '#/components/parameters/limit'
        - $ref: '#/components/parameters/cursor'
        - $ref: '#/components/parameters/consistency'
        - {name: until, in: query, description: The `next` of an earlier answer. Series after that one are left out., schema: {type: string}}
        - {name: format, in: query, schema: {enum: [json, jsonl, csv, senml], default: json}}
      responses:
        '200': {$ref: '#/components/responses/Readings'}
        4XX: {$ref: '#/components/responses/Problem'}
        5XX: {$ref: '#/components/responses/Problem'}
  /v1/watch:
    get:
      summary: Every reading as it comes in
      parameters:
        - $ref: '#/components/parameters/after'
        - $ref: '#/components/parameters/devices'
        - $ref: '#/components/parameters/resources'
        - {name: Last-Event-ID, in: header, description: Goes before `after`., schema: {$ref: '#/components/schemas/Seq'}}
      responses:
        '200':
          description: Server-sent events without end. Each is a Reading, but for `gap` and `error`.
          content: {text/event-stream: {}}
        4XX: {$ref: '#/components/responses/Problem'}
        5XX: {$ref: '#/components/responses/Problem'}

  /v1/attention:
    get:
      summary: The devices that need a look
      parameters:
        - $ref: '#/components/parameters/limit'
        - $ref: '#/components/parameters/consistency'
      responses:
        '200':
          description: Silent ones first, then those with a wrong clock.
          content: {application/json: {schema: {$ref: '#/components/schemas/Attention'}}}
        4XX: {$ref: '#/components/responses/Problem'}
        5XX: {$ref: '#/components/responses/Problem'}
  /v1/devices:
    get:
      summary: The devices that have posted, have reported or are registered
      parameters:
        - $ref: '#/components/parameters/find'
        - $ref: '#/components/parameters/cursor'
        - $ref: '#/components/parameters/consistency'
        - {name: limit, in: query, description: Without it the list is whole., schema: {type: integer, minimum: 1, maximum: 100000}}
      responses:
        '200':
          description: By name.
          content: {application/json: {schema: {$ref: '#/components/schemas/Devices'}}}
        4XX: {$ref: '#/components/responses/Problem'}
        5XX: {$ref: '#/components/responses/Problem'}
  /v1/devices/{device}:
    parameters:
      - $ref: '#/components/parameters/device'
    get:
      summary: One device
      parameters:
        - $ref: '#/components/parameters/consistency'
      responses:
        '200':
          description: It is registered, has sent something, or was heard by this node.
          content: {application/json: {schema: {$ref: '#/components/schemas/Device'}}}
        4XX: {$ref: '#/components/responses/Problem'}
        5XX: {$ref: '#/components/responses/Problem'}
    put:
      summary: Register a device, or replace its note and patterns
      security: [{token: [operator]}]
      parameters:
        - $ref: '#/components/parameters/onlyNew'
      requestBody:
        content: {application/json: {schema: {$ref: '#/components/schemas/DeviceWish'}, example: {note: by the door, writes: [hall/*]}}}
      responses:
        '200':
          description: It was there. Its keys stay.
          content:
            application/json:
              schema: {type: object, additionalProperties: false, required: [device], properties: {device: {type: string}}}
        '201':
          description: It is new.
          content:
            application/json:
              schema: {type: object, additionalProperties: false, required: [device], properties: {device: {type: string}}}
        4XX: {$ref: '#/components/responses/Problem'}
        5XX: {$ref: '#/components/responses/Problem'}
    delete:
      summary: Take a device and its keys out of the registry
      security: [{token: [operator]}]
      responses:
        '204': {description: Done. Its readings stay.}
        4XX: {$ref: '#/components/responses/Problem'}
        5XX: {$ref: '#/components/responses/Problem'}
  /v1/devices/{device}/keys:
    parameters:
      - $ref: '#/components/parameters/device'
    post:
      summary: Give a device a key, and show it this once
      security: [{token: [operator]}]
      parameters:
        - $ref: '#/components/parameters/consistency'
      requestBody:
        content: {application/json: {schema: {$ref: '#/components/schemas/KeyWish'}, example: {overlap: 3600}}}
      responses:
        '200':
          description: It had this identity and secret already.
          content: {application/json: {schema: {$ref: '#/components/schemas/NewKey'}}}
        '201':
          description: The key is new.
          content: {application/json: {schema: {$ref: '#/components/schemas/NewKey'}}}
        '409': {$ref: '#/components/responses/Problem', description: "The identity is taken, or the device has its four keys."}
        4XX: {$ref: '#/components/responses/Problem'}
        5XX: {$ref: '#/components/responses/Problem'}
    delete:
      summary: Revoke all keys of a device
      security: [{token: [operator]}]
      responses:
        '204': {description: Done.}
        4XX: {$ref: '#/components/responses/Problem'}
        5XX: {$ref: '#/components/responses/Problem'}
  /v1/devices/{device}/keys/{key}:
    delete:
      summary: Revoke the key of an identity
      security: [{token: [operator]}]
      parameters:
        - $ref: '#/components/parameters/device'
        - {name: key, in: path, required: true, schema: {type: string, pattern: '^[^\x00-\x1f\x7f-\x9f]*$', minLength: 1, maxLength: 128}, example: pump-7}
      responses:
        '204': {description: Done.}
        4XX: {$ref: '#/components/responses/Problem'}
        5XX: {$ref: '#/components/responses/Problem'}
  /v1/devices/{device}/desired:
    parameters:
      - $ref: '#/components/parameters/device'
    get:
      summary: What a device shall be like
      parameters:
        - $ref: '#/components/parameters/consistency'
        - $ref: '#/components/parameters/ifNoneMatch'
      responses:
        '200': {$ref: '#/components/responses/Document'}
        '304': {description: It has not changed.}
        4XX: {$ref: '#/components/responses/Problem'}
        5XX: {$ref: '#/components/responses/Problem'}
    put:
      summary: Say what a device shall be like
      security: [{token: [operator]}]
      parameters:
        - $ref: '#/components/parameters/consistency'
        - $ref: '#/components/parameters/ifMatch'
        - $ref: '#/components/parameters/onlyNew'
      requestBody:
        description: Up to 8 KiB of any type that has a CoAP content format. The site does not look into it.
        content:
          application/json: {schema: {}, example: {every: 60}}
          application/octet-stream: {}
      responses:
        '201': {description: There was none., headers: {ETag: {$ref: '#/components/headers/ETag'}}}
        '204': {description: It is replaced., headers: {ETag: {$ref: '#/components/headers/ETag'}}}
        4XX: {$ref: '#/components/responses/Problem'}
        5XX: {$ref: '#/components/responses/Problem'}
    delete:
      summary: Delete what a device shall be like
      security: [{token: [operator]}]
      parameters:
        - $ref: '#/components/parameters/ifMatch'
      responses:
        '204': {description: Done.}
        4XX: {$ref: '#/components/responses/Problem'}
        5XX: {$ref: '#/components/responses/Problem'}
  /v1/devices/{device}/reported:
    get:
      summary: What a device says it is like
      parameters:
        - $ref: '#/components/parameters/device'
        - $ref: '#/components/parameters/consistency'
        - $ref: '#/components/parameters/ifNoneMatch'
      responses:
        '200': {$ref: '#/components/responses/Document'}
        '304': {description: It has not changed.}
        4XX: {$ref: '#/components/responses/Problem'}
        5XX: {$ref: '#/components/responses/Problem'}
  /v1/devices/{device}/data:
    delete:
      summary: Erase what a device has sent up to now
      security: [{token: [admin]}]
      parameters:
        - $ref: '#/components/parameters/device'
      responses:
        '204': {description: Done. Its keys and what is desired of it stay.}
        4XX: {$ref: '#/components/responses/Problem'}
        5XX: {$ref: '#/components/responses/Problem'}
  /v1/data:
    delete:
      summary: Erase what all devices that match have sent up to now
      security: [{token: [admin]}]
      parameters:
        - {name: device, in: query, required: true, description: A pattern., schema: {type: string, pattern: '^[^\x00-\x1f\x7f-\x9f]*$', minLength: 1, maxLength: 128}, example: tmp-*}
      responses:
        '200':
          description: How many had sent something.
          content:
            application/json:
              schema: {type: object, additionalProperties: false, required: [devices], properties: {devices: {type: integer}}}
        4XX: {$ref: '#/components/responses/Problem'}
        5XX: {$ref: '#/components/responses/Problem'}

  /v1/cameras:
    get:
      summary: The cameras, each with its latest frame
      parameters:
        - $ref: '#/components/parameters/consistency'
      responses:
        '200':
          description: By name, 10,000 at most.
          content:
            application/json:
              schema: {type: object, additionalProperties: false, required: [cameras], properties: {cameras: {type: array, items: {$ref: '#/components/schemas/Camera'}}}}
        4XX: {$ref: '#/components/responses/Problem'}
        5XX: {$ref: '#/components/responses/Problem'}
  /v1/frames:
    get:
      summary: The frames of the cameras, without their bytes
      parameters:
        - $ref: '#/components/parameters/devices'
        - $ref: '#/components/parameters/after'
        - $ref: '#/components/parameters/from'
        - $ref: '#/components/parameters/to'
        - $ref: '#/components/parameters/order'
        - $ref: '#/components/parameters/limit'
        - $ref: '#/components/parameters/cursor'
        - $ref: '#/components/parameters/consistency'
        - {name: step, in: query, description: Leaves one frame of each camera in each window., schema: {$ref: '#/components/schemas/Step'}}
      responses:
        '200':
          description: At most 10,000, picked by when they were received.
          content: {application/json: {schema: {$ref: '#/components/schemas/Frames'}}}
        4XX: {$ref: '#/components/responses/Problem'}
        5XX: {$ref: '#/components/responses/Problem'}
  /v1/frames/{seq}:
    get:
      summary: One frame
      parameters:
        - $ref: '#/components/parameters/consistency'
        - $ref: '#/components/parameters/ifNoneMatch'
        - {name: seq, in: path, required: true, schema: {type: integer, minimum: 1, maximum: 18446744073709551615}, example: 1}
        - {name: width, in: query, description: Gives a thumbnail., schema: {type: integer, minimum: 1, maximum: 1920}, example: 64}
        - {name: sha256, in: query, description: How that of the frame begins. A browser may then keep it., schema: {type: string, pattern: '^[0-9a-fA-F]{16,64}$'}}
      responses:
        '200':
          description: The picture.
          headers: {ETag: {$ref: '#/components/headers/ETag'}}
          content: {image/jpeg: {}}
        '304': {description: You have it.}
        '422': {$ref: '#/components/responses/Problem', description: "No thumbnail can be made of it."}
        4XX: {$ref: '#/components/responses/Problem'}
        5XX: {$ref: '#/components/responses/Problem'}

  /v1/tasks:
    get:
      summary: All tasks
      parameters:
        - $ref: '#/components/parameters/consistency'
      responses:
        '200':
          description: By id.
          content:
            application/json:
              schema: {type: object, additionalProperties: false, required: [tasks], properties: {tasks: {type: array, items: {$ref: '#/components/schemas/Task'}}}}
        4XX: {$ref: '#/components/responses/Problem'}
        5XX: {$ref: '#/components/responses/Problem'}
    post:
      summary: Create a task
      security: [{token: [operator]}]
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/TaskWish'}
            example: {spec: {kind: count, device: pump-*, resource: temperature, every: 60000000, output_device: stats, output_resource: pumps}}
      responses:
        '200':
          description: This very task was there.
          content:
            application/json:
              schema: {type: object, additionalProperties: false, required: [id], properties: {id: {type: string}}}
        '201':
          description: It is new.
          content:
            application/json:
              schema: {type: object, additionalProperties: false, required: [id], properties: {id: {type: string}}}
        '409': {$ref: '#/components/responses/Problem', description: "Its id or its output is taken, or there are too many tasks."}
        4XX: {$ref: '#/components/responses/Problem'}
        5XX: {$ref: '#/components/responses/Problem'}
  /v1/tasks/{id}:
    parameters:
      - {name: id, in: path, required: true, schema: {type: string, pattern: '^[^\x00-\x1f\x7f-\x9f]*$', minLength: 1, maxLength: 64}, example: hot-pumps}
    get:
      summary: One task
      parameters:
        - $ref: '#/components/parameters/consistency'
      responses:
        '200':
          description: How far it is.
          content: {application/json: {schema: {$ref: '#/components/schemas/Task'}}}
        4XX: {$ref: '#/components/responses/Problem'}
        5XX: {$ref: '#/components/responses/Problem'}
    delete:
      summary: Cancel a task
      security: [{token: [operator]}]
      responses:
        '204': {description: "It stays in the list as cancelled, and its output stays."}
        4XX: {$ref: '#/components/responses/Problem'}
        5XX: {$ref: '#/components/responses/Problem'}

  /v1/cloud:
    get:
      summary: What the bucket has and lacks
      responses:
        '200':
          description: As this node sees it.
          content: {application/json: {schema: {$ref: '#/components/schemas/Cloud'}}}
        '404': {$ref: '#/components/responses/Problem', description: "The node has no bucket."}
        4XX: {$ref: '#/components/responses/Problem'}
        5XX: {$ref: '#/components/responses/Problem'}
  /v1/cloud/sync:
    post:
      summary: Ship all that is stored so far
      security: [{token: [operator]}]
      responses:
        '200':
          description: The bucket has it. That may take ten minutes.
          content: {application/json: {schema: {$ref: '#/components/schemas/Cloud'}}}
        '404': {$ref: '#/components/responses/Problem', description: "The node has no bucket."}
        4XX: {$ref: '#/components/responses/Problem'}
        5XX: {$ref: '#/components/responses/Problem'}
  /v1/cloud/reship:
    post:
      summary: Give up the tables, and ship all that the site holds into this node's empty bucket
      security: [{token: [admin]}]
      responses:
        '204': {description: The new tables are begun. The rows follow.}
        '404': {$ref: '#/components/responses/Problem', description: "The node has no bucket."}
        '409': {$ref: '#/components/responses/Problem', description: "The bucket is not empty, or another node leads and reports no trouble with its own."}
        4XX: {$ref: '#/components/responses/Problem'}
        5XX: {$ref: '#/components/responses/Problem'}
  /v1/retention:
    get:
      summary: What the site keeps
      parameters:
        - $ref: '#/components/parameters/consistency'
      responses:
        '200': {$ref: '#/components/responses/Retention'}
        4XX: {$ref: '#/components/responses/Problem'}
        5XX: {$ref: '#/components/responses/Problem'}
    put:
      summary: Replace all settings of what the site keeps
      security: [{token: [admin]}]
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/Retention'}, example: {readings: {age: 2592000}}}}
      responses:
        '200': {$ref: '#/components/responses/Retention'}
        '412': {$ref: '#/components/responses/Problem', description: "The settings are of another version."}
        4XX: {$ref: '#/components/responses/Problem'}
        5XX: {$ref: '#/components/responses/Problem'}

  /v1/site:
    get:
      summary: The verdict on the site, and what each gateway says of itself
      parameters:
        - $ref: '#/components/parameters/language'
      responses:
        '200':
          description: It needs no leader.
          content: {application/json: {schema: {$ref: '#/components/schemas/Site'}}}
        4XX: {$ref: '#/components/responses/Problem'}
        5XX: {$ref: '#/components/responses/Problem'}
  /v1/events:
    get:
      summary: What this node saw happen since it started
      parameters:
        - $ref: '#/components/parameters/from'
        - $ref: '#/components/parameters/limit'
        - $ref: '#/components/parameters/language'
      responses:
        '200':
          description: The newest first.
          content:
            application/json:
              schema: {type: object, additionalProperties: false, required: [events], properties: {events: {type: array, items: {$ref: '#/components/schemas/Event'}}}}
        4XX: {$ref: '#/components/responses/Problem'}
        5XX: {$ref: '#/components/responses/Problem'}
  /v1/status:
    get:
      summary: The verdict on the site, and this node's view of itself
      responses:
        '200':
          description: It needs no leader.
          content: {application/json: {schema: {$ref: '#/components/schemas/Status'}}}
        4XX: {$ref: '#/components/responses/Problem'}
        5XX: {$ref: '#/components/responses/Problem'}
  /v1/members:
    get:
      summary: The members that this node knows of
      responses:
        '200':
          description: It needs no leader.
          content:
            application/json:
              schema: {type: object, additionalProperties: false, required: [members], properties: {members: {type: array, items: {$ref: '#/components/schemas/Member'}}}}
        4XX: {$ref: '#/components/responses/Problem'}
        5XX: {$ref: '#/components/responses/Problem'}
  /v1/members/{name}:
    delete:
      summary: Take a node out of the site for good
      security: [{token: [admin]}]
      parameters:
        - $ref: '#/components/parameters/member'
        - {name: stolen, in: query, description: Also replaces the secrets that were on its disk., schema: {type: boolean, default: false}}
      responses:
        '200':
          description: It is out.
          content: {application/json: {schema: {$ref: '#/components/schemas/Removed'}}}
        4XX: {$ref: '#/components/responses/Problem'}
        5XX: {$ref: '#/components/responses/Problem'}
  /v1/members/{name}/vote:
    post:
      summary: Say whether a node may have a vote
      security: [{token: [admin]}]
      parameters:
        - $ref: '#/components/parameters/member'
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/Vote'}, example: {vote: true}}}
      responses:
        '200':
          description: Done.
          content: {application/json: {schema: {$ref: '#/components/schemas/Vote'}}}
        4XX: {$ref: '#/components/responses/Problem'}
        5XX: {$ref: '#/components/responses/Problem'}
  /v1/lead:
    post:
      summary: Give the lead to a node, or without a name to any other
      security: [{token: [admin]}]
      requestBody:
        required: true
        content:
          application/json:
            schema: {type: object, additionalProperties: false, properties: {to: {type: [string, 'null']}}}
            example: {to: gw-2}
      responses:
        '200':
          description: That node leads.
          content:
            application/json:
              schema: {type: object, additionalProperties: false, required: [to], properties: {to: {type: string}}}
        4XX: {$ref: '#/components/responses/Problem'}
        5XX: {$ref: '#/components/responses/Problem'}
  /v1/leave:
    post:
      summary: Take this node out of the site for good
      security: [{token: [admin]}]
      responses:
        '200':
          description: It is out.
          content:
            application/json:
              schema: {type: object, additionalProperties: false, required: [left], properties: {left: {type: string}}}
        4XX: {$ref: '#/components/responses/Problem'}
        5XX: {$ref: '#/components/responses/Problem'}
  /v1/vacate:
    post:
      summary: Have this node set its data aside and wait for another site
      security: [{token: [admin]}]
      responses:
        '200':
          description: Done.
          content:
            application/json:
              schema: {type: object, additionalProperties: false, required: [vacated], properties: {vacated: {type: string}}}
        '409': {$ref: '#/components/responses/Problem', description: "It takes part in a site."}
        4XX: {$ref: '#/components/responses/Problem'}
        5XX: {$ref: '#/components/responses/Problem'}
  /v1/join:
    post:
      summary: Let a gateway into the site, as `skerry join` asks
      security: [{typed: []}]
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/Newcomer'}}}
      responses:
        '200':
          description: What it needs to take part.
          content: {application/json: {schema: {$ref: '#/components/schemas/Welcome'}}}
        4XX: {$ref: '#/components/responses/Problem'}
        5XX: {$ref: '#/components/responses/Problem'}
  /v1/snapshot:
    get:
      summary: A file of the whole site, with all its secrets
      security: [{token: [admin]}]
      responses:
        '200':
          description: A whole one is followed by the trailer Skerry-Summary. That of a secured site is sealed for its recovery key.
          content: {application/octet-stream: {}}
        4XX: {$ref: '#/components/responses/Problem'}
        5XX: {$ref: '#/components/responses/Problem'}
  /v1/snapshot/key:
    post:
      summary: Make a new recovery key, and show it this once
      security: [{token: [admin]}]
      responses:
        '201':
          description: Files that were sealed before need the old one.
          content:
            application/json:
              schema: {type: object, additionalProperties: false, required: [recovery_key], properties: {recovery_key: {type: string}}}
        4XX: {$ref: '#/components/responses/Problem'}
        5XX: {$ref: '#/components/responses/Problem'}
  /v1/recover:
    get:
      summary: What this node holds of a site that has lost its majority
      security: [{token: [admin]}]
      responses:
        '200':
          description: The node with the newest term, and then the highest index, holds the most.
          content: {application/json: {schema: {$ref: '#/components/schemas/Remains'}}}
        '409': {$ref: '#/components/responses/Problem', description: "The site can go on."}
        4XX: {$ref: '#/components/responses/Problem'}
        5XX: {$ref: '#/components/responses/Problem'}
    post:
      summary: Have this node go on alone
      security: [{token: [admin]}]
      responses:
        '200':
          description: It starts anew as a site of one.
          content:
            application/json:
              schema: {type: object, additionalProperties: false, required: [recovers], properties: {recovers: {type: string}}}
        '409': {$ref: '#/components/responses/Problem', description: "The site can go on, and nothing is changed."}
        4XX: {$ref: '#/components/responses/Problem'}
        5XX: {$ref: '#/components/responses/Problem'}

  /v1/login:
    post:
      summary: Change a typed token for one that lasts
      security: [{typed: []}]
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/Login'}}}
      responses:
        '200':
          description: The lasting token counts.
          content: {application/json: {schema: {$ref: '#/components/schemas/LoggedIn'}}}
        4XX: {$ref: '#/components/responses/Problem'}
        5XX: {$ref: '#/components/responses/Problem'}
  /v1/tokens:
    get:
      summary: The tokens of the site
      security: [{token: [admin]}]
      responses:
        '200':
          description: Without their secrets.
          content:
            application/json:
              schema: {type: object, additionalProperties: false, required: [tokens], properties: {tokens: {type: array, items: {$ref: '#/components/schemas/Token'}}}}
        4XX: {$ref: '#/components/responses/Problem'}
        5XX: {$ref: '#/components/responses/Problem'}
    post:
      summary: Make a token, and show it this once
      security: [{token: [admin]}]
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/TokenWish'}, example: {role: viewer, name: prometheus, lasting: true}}}
      responses:
        '201':
          description: It is made.
          content: {application/json: {schema: {$ref: '#/components/schemas/NewToken'}}}
        4XX: {$ref: '#/components/responses/Problem'}
        5XX: {$ref: '#/components/responses/Problem'}
  /v1/tokens/{id}:
    delete:
      summary: Remove a token
      security: [{token: [admin]}]
      parameters:
        - {name: id, in: path, required: true, schema: {type: string, pattern: '^[^\x00-\x1f\x7f-\x9f]*$', minLength: 1, maxLength: 128}}
      responses:
        '204': {description: Done.}
        4XX: {$ref: '#/components/responses/Problem'}
        5XX: {$ref: '#/components/responses/Problem'}
  /ca.pem:
    get:
      summary: The certificate of the site, for phones and browsers
      security: []
      responses:
        '200': {description: As PEM., content: {application/x-x509-ca-cert: {}}}
        4XX: {$ref: '#/components/responses/Problem'}
        5XX: {$ref: '#/components/responses/Problem'}

  /:
    description: Other parameters are passed over, as chat programs add their own to a link.
    parameters:
      - $ref: '#/components/parameters/find'
      - $ref: '#/components/parameters/language'
      - {name: lang, in: query, description: Goes before Accept-Language., schema: {type: string}, example: zh}
    get:
      summary: The page for people
      security: []
      responses:
        '200': {description: "How the site is, or without a token a form to log in.", content: {text/html: {}}}
        4XX: {$ref: '#/components/responses/LoginFailed'}
        5XX: {$ref: '#/components/responses/LoginFailed'}
    post:
      summary: Log a browser in
      security: []
      requestBody:
        required: true
        content:
          application/x-www-form-urlencoded:
            schema: {type: object, required: [token], properties: {token: {type: string}, name: {type: string}}}
      responses:
        '303': {description: The cookie is set.}
        4XX: {$ref: '#/components/responses/LoginFailed'}
        5XX: {$ref: '#/components/responses/LoginFailed'}
  /logout:
    post:
      summary: Log a browser out
      security: []
      responses:
        '303': {description: The cookie is gone. A token that was made for this browser is removed.}
        4XX: {$ref: '#/components/responses/Problem'}
  /console/{file}:
    get:
      summary: A file that the page consists of
      security: []
      parameters:
        - $ref: '#/components/parameters/ifNoneMatch'
        - {name: file, in: path, required: true, schema: {type: string, minLength: 1}, example: page.js}
      responses:
        '200': {$ref: '#/components/responses/Document'}
        '304': {description: It has not changed.}
        4XX: {$ref: '#/components/responses/Problem'}

  /v1/openapi.yaml:
    get:
      summary: This document
      security: []
      responses:
        '200': {description: Of the version that this node runs., content: {application/yaml: {}}}
        4XX: {$ref: '#/components/responses/Problem'}
  /healthz:
    get:
      summary: Whether the process answers
      security: []
      responses:
        '200':
          description: It says nothing about the site. Parameters are passed over.
          content:
            application/json:
              schema: {type: object, additionalProperties: false, required: [status], properties: {status: {const: ok}}}
  /readyz:
    get:
      summary: Whether this node has replayed its log and serves
      security: []
      responses:
        '200':
          description: It does. Parameters are passed over.
          content:
            application/json:
              schema: {type: object, additionalProperties: false, required: [status], properties: {status: {const: ready}}}
        '503': {$ref: '#/components/responses/Problem', description: "Not yet."}
  /metrics:
    get:
      summary: Figures for Prometheus
      responses:
        '200': {description: Those of this node. Parameters are passed over., content: {text/plain: {}}}
        '503': {description: "Too many ask at once, or the node is not ready.", content: {text/plain: {}, application/problem+json: {}}}
        4XX: {$ref: '#/components/responses/Problem'}
        5XX: {$ref: '#/components/responses/Problem'}

components:
  securitySchemes:
    token:
      type: http
      scheme: bearer
      description: |
        A lasting token, `skr1-...`. Each operation names the least role that it needs: viewer, then operator, then admin.
        A browser that has logged in sends it as the cookie `__Host-skerry`. A node with `--dev` asks for none.
    typed:
      type: http
      scheme: bearer
      description: A token of `skerry token create` that counts for an hour, and only to log in or to join.

  parameters:
    device: {name: device, in: path, required: true, description: Each / in it is written %2F., schema: {$ref: '#/components/schemas/DeviceName'}, example: pump-7}
    member: {name: name, in: path, required: true, schema: {type: string, minLength: 1}, example: gw-3}
    devices: {name: device, in: query, schema: {$ref: '#/components/schemas/Pattern'}}
    resources: {name: resource, in: query, description: A pattern., schema: {type: string, pattern: '^[^\x00-\x1f\x7f-\x9f]*$', maxLength: 64}}
    series: {name: series, in: query, description: DEVICE/RESOURCE., schema: {type: array, maxItems: 200, items: {type: string, pattern: /}}}
    find: {name: find, in: query, description: "Words that are all in the name, in capitals or not.", schema: {type: string}}
    after: {name: after, in: query, description: Only rows with a higher seq., schema: {$ref: '#/components/schemas/Seq'}}
    from: {name: from, in: query, description: The first moment. It is not after `to`., schema: {$ref: '#/components/schemas/Moment'}}
    to: {name: to, in: query, description: The first moment that is left out., schema: {$ref: '#/components/schemas/Moment'}}
    limit: {name: limit, in: query, description: Rows in one answer., schema: {type: integer, minimum: 1, maximum: 100000, default: 1000}}
    cursor: {name: cursor, in: query, description: The `next` of the answer before., schema: {type: string}}
    order: {name: order, in: query, schema: {enum: [asc, desc], default: asc}}
    format: {name: format, in: query, schema: {enum: [json, jsonl, csv, senml, parquet], default: json}}
    consistency:
      name: consistency
      in: query
      description: "How fresh: all that was acknowledged before, what the leader has, or what this node has. The last needs no leader."
      schema: {enum: [linearizable, leader, local], default: linearizable}
    language: {name: Accept-Language, in: header, description: Of the texts for people., schema: {type: string}, example: zh}
    ifNoneMatch: {name: If-None-Match, in: header, description: ETags of what you have., schema: {type: string}}
    ifMatch: {name: If-Match, in: header, description: "Only where it has one of these ETags, 16 at most; else 412.", schema: {type: string}}
    onlyNew: {name: If-None-Match, in: header, description: Only where there is none yet; else 412., schema: {enum: ['*', '']}}

  headers:
    ETag: {required: true, schema: {type: string}}
    Next: {description: The cursor where the body has no place for it. After a long answer it is a trailer., schema: {type: string}}

  responses:
    Problem:
      description: Nothing was stored, but after 500 and 504 that is not known. Then send the same again.
      headers: {Retry-After: {description: Seconds to wait., schema: {type: integer}}}
      content: {application/problem+json: {schema: {$ref: '#/components/schemas/Problem'}}}
    LoginFailed:
      description: The form to log in with why that failed, or what else is wrong.
      content: {text/html: {}, application/problem+json: {schema: {$ref: '#/components/schemas/Problem'}}}
    Readings:
      description: A page of readings in the format that was asked for.
      headers: {Skerry-Next: {$ref: '#/components/headers/Next'}}
      content:
        application/json: {schema: {$ref: '#/components/schemas/Readings'}}
        application/senml+json: {schema: {$ref: '#/components/schemas/Pack'}}
        application/jsonl: {}
        text/csv: {}
        application/vnd.apache.parquet: {}
    Document:
      description: As it was written.
      headers: {ETag: {$ref: '#/components/headers/ETag'}}
      content: {'*/*': {}}
    Retention:
      description: The settings.
      content: {application/json: {schema: {$ref: '#/components/schemas/Retention', required: [version, readings, frames, unshipped]}}}

  schemas:
    Problem:
      description: An error, as RFC 9457 writes it.
      type: object
      additionalProperties: false
      required: [type, title, status, detail]
      properties:
        type: {type: string, pattern: '^urn:skerry:problem:[a-z-]+$', description: It stays the same for one kind of problem.}
        title: {type: string}
        status: {enum: [400, 401, 403, 404, 405, 409, 412, 413, 415, 422, 429, 500, 503, 504, 507]}
        detail: {type: string, description: What to do.}

    Seq: {type: integer, minimum: 0, maximum: 18446744073709551615}
    Time: {type: string, format: date-time}
    Moment:
      description: RFC 3339, or Unix seconds.
      anyOf: [{type: string, format: date-time}, {type: number, minimum: -9007199254.740992, maximum: 9007199254.740992}]
    Step:
      description: The length of a window, 1 ms to 366 days, in seconds or as 30s, 5m, 1h30m.
      anyOf: [{type: number, minimum: 0.001, maximum: 31622400}, {type: string, pattern: '^([0-9]+(\.[0-9]+)?(ms|s|m|h))+$'}]
    DeviceName: {type: string, pattern: '^[^\x00-\x1f\x7f-\x9f]*$', minLength: 1, maxLength: 128, description: "No part between its / is empty, `.` or `..`."}
    Pattern: {type: string, pattern: '^[^\x00-\x1f\x7f-\x9f]*$', maxLength: 128, description: "`*` is any characters, `/` too; `?` is one, and `[a-z]` one of these."}
    Next: {type: string, description: "The cursor of the next page, empty after the last."}
    Role: {enum: [gateway, viewer, operator, admin]}

    Pack:
      description: SenML, by the rules of RFC 8428. A name is device/resource. At most 128 KiB.
      type: array
      maxItems: 1000
      items:
        type: object
        properties:
          bn: {type: string}
          bt: {type: number}
          bu: {type: string}
          'n': {type: string}
          t: {type: number}
          u: {type: string}
          v: {type: number}
          vb: {type: boolean}
          vs: {type: string}
          vd: {type: string, contentEncoding: base64url}
    Stored:
      type: object
      additionalProperties: false
      required: [first_seq, count]
      properties:
        first_seq: {type: integer}
        count: {type: integer}
    Reading:
      oneOf: [{required: [value]}, {required: [flag]}, {required: [text]}, {required: [data]}]
      type: object
      additionalProperties: false
      required: [seq, device, resource, time, received]
      properties:
        seq: {type: integer}
        device: {type: string}
        resource: {type: string}
        unit: {type: string}
        time: {$ref: '#/components/schemas/Time', description: By the clock of the device.}
        received: {$ref: '#/components/schemas/Time', description: By the clock of the leader.}
        value: {type: number}
        flag: {type: boolean}
        text: {type: string}
        data: {type: string, contentEncoding: base64}
    Readings:
      type: object
      additionalProperties: false
      required: [readings, next]
      properties:
        readings: {type: array, items: {$ref: '#/components/schemas/Reading'}}
        next: {$ref: '#/components/schemas/Next'}
    Window:
      oneOf: [{required: [value]}, {required: [flag]}, {required: [text]}, {required: [data]}]
      type: object
      additionalProperties: false
      required: [time, count]
      properties:
        time: {$ref: '#/components/schemas/Time', description: Its start.}
        count: {type: integer, description: The readings that it is made of.}
        unit: {type: string}
        value: {type: number}
        flag: {type: boolean}
        text: {type: string}
        data: {type: string, contentEncoding: base64}
    Windows:
      type: object
      additionalProperties: false
      required: [windows, next]
      properties:
        windows: {type: array, items: {$ref: '#/components/schemas/Window'}}
        next: {$ref: '#/components/schemas/Next'}
    Curves:
      type: object
      additionalProperties: false
      required: [series, next]
      properties:
        series:
          type: array
          items:
            type: object
            additionalProperties: false
            required: [device, resource, unit, time]
            properties:
              device: {type: string}
              resource: {type: string}
              unit: {type: string}
              time: {type: array, items: {type: number}, description: Unix seconds. All columns are as long as this one.}
              count: {type: array, items: {type: integer}}
              avg: {$ref: '#/components/schemas/Numbers'}
              min: {$ref: '#/components/schemas/Numbers'}
              max: {$ref: '#/components/schemas/Numbers'}
              increase: {$ref: '#/components/schemas/Numbers'}
              last: {type: array, items: {type: [number, boolean, string]}}
              values: {type: array, items: {type: [number, boolean, string]}, description: With changes=true.}
        next: {$ref: '#/components/schemas/Next'}
    Numbers: {type: array, items: {type: [number, 'null']}}
    Camera:
      type: object
      additionalProperties: false
      required: [device, latest]
      properties:
        device: {type: string}
        latest: {$ref: '#/components/schemas/Frame'}
    Frame:
      type: object
      additionalProperties: false
      required: [seq, device, resource, time, received, width, height, size, sha256]
      properties:
        seq: {type: integer}
        device: {type: string}
        resource: {type: string}
        time: {$ref: '#/components/schemas/Time'}
        received: {$ref: '#/components/schemas/Time'}
        width: {type: integer}
        height: {type: integer}
        size: {type: integer, description: Bytes.}
        sha256: {type: string}
    Frames:
      type: object
      additionalProperties: false
      required: [frames, next]
      properties:
        frames: {type: array, items: {$ref: '#/components/schemas/Frame'}}
        next: {$ref: '#/components/schemas/Next'}

    Attention:
      type: object
      additionalProperties: false
      required: [devices, count, attention]
      properties:
        devices: {type: integer, description: How many have posted.}
        count: {type: integer, description: How many of them need a look.}
        attention:
          type: array
          items:
            type: object
            additionalProperties: false
            required: [device, code, seconds]
            properties:
              device: {type: string}
              code: {enum: [silent, clock-ahead, clock-behind]}
              seconds: {type: integer, description: "How long it is silent, or how far its clock is off."}
    Devices:
      type: object
      additionalProperties: false
      required: [devices, next, not_let_in]
      properties:
        devices:
          type: array
          items:
            type: object
            additionalProperties: false
            required: [device, resources, registered, keys]
            properties:
              device: {type: string}
              resources: {type: array, items: {type: string}}
              received: {$ref: '#/components/schemas/Time', description: Of its last reading or frame.}
              reported: {type: boolean, description: It has a document of that kind.}
              registered: {type: boolean}
              keys: {type: integer}
              note: {type: string}
        next: {$ref: '#/components/schemas/Next'}
        not_let_in: {type: array, items: {$ref: '#/components/schemas/Stranger'}}
    Stranger:
      description: One whom this node's doors for devices refused, and who is no device of the site.
      type: object
      additionalProperties: false
      required: [name, address, over, at, times, why]
      properties:
        name: {type: string, description: Empty where none was given.}
        address: {type: string}
        over: {type: string}
        at: {$ref: '#/components/schemas/Time'}
        times: {type: integer}
        why: {type: string}
    Device:
      type: object
      additionalProperties: false
      required: [device, registered, latest, seen]
      properties:
        device: {type: string}
        registered: {oneOf: [{$ref: '#/components/schemas/Registration'}, {type: 'null'}]}
        latest: {type: array, items: {$ref: '#/components/schemas/Reading'}}
        seen: {oneOf: [{$ref: '#/components/schemas/Seen'}, {type: 'null'}]}
    Registration:
      type: object
      additionalProperties: false
      required: [note, writes, created, keys]
      properties:
        note: {type: string}
        writes: {type: array, items: {type: string}}
        created: {$ref: '#/components/schemas/Time'}
        keys:
          type: array
          items:
            type: object
            additionalProperties: false
            required: [identity, created]
            properties:
              identity: {type: string}
              created: {$ref: '#/components/schemas/Time'}
              expires_in: {type: number, description: "Seconds of the site's clock, which stands still while nobody leads."}
              exposed: {type: boolean, description: It was on a gateway that was stolen.}
    Seen:
      description: What this node's doors noted of a device since it started.
      type: object
      additionalProperties: false
      required: [seen, address, over, requests, blocks, readings, duplicates, refused]
      properties:
        seen: {$ref: '#/components/schemas/Time'}
        address: {type: string}
        over: {enum: [coap, coaps, coap+tcp, coaps+tcp]}
        lwm2m: {type: string}
        requests: {type: integer}
        blocks: {type: integer}
        readings: {type: integer}
        duplicates: {type: integer}
        refused: {type: integer}
        refusal:
          type: object
          additionalProperties: false
          required: [at, code, text]
          properties:
            at: {$ref: '#/components/schemas/Time'}
            code: {type: string}
            text: {type: string}
    DeviceWish:
      type: object
      additionalProperties: false
      properties:
        note: {type: [string, 'null'], maxLength: 256}
        writes: {type: [array, 'null'], maxItems: 16, items: {$ref: '#/components/schemas/Pattern', minLength: 1}, description: Further names that it may write.}
    KeyWish:
      type: object
      additionalProperties: false
      properties:
        identity: {type: [string, 'null'], maxLength: 128}
        secret: {type: [string, 'null'], description: "4 to 64 bytes: text, or `hex:` and digits. Without it one is made."}
        overlap: {type: [number, 'null'], minimum: 0, maximum: 7776000, default: 86400, description: Seconds for which its other keys still count.}
    NewKey:
      type: object
      additionalProperties: false
      required: [device, identity, secret]
      properties:
        device: {type: string}
        identity: {type: string}
        secret: {type: string}

    TaskSpec:
      type: object
      additionalProperties: false
      required: [kind, device, resource, every, output_device, output_resource]
      properties:
        kind: {const: count}
        device: {$ref: '#/components/schemas/Pattern', minLength: 1}
        resource: {type: string, pattern: '^[^\x00-\x1f\x7f-\x9f]*$', minLength: 1, maxLength: 64}
        op: {enum: ['>', '>=', '<', '<=', '=', '!=', '', null], description: Without it every reading counts.}
        operand: {type: [number, 'null']}
        every: {type: integer, minimum: 1000000, maximum: 86400000000, description: The length of a window in microseconds of `received`.}
        output_device: {$ref: '#/components/schemas/DeviceName'}
        output_resource: {type: string, pattern: '^[^/]+$', maxLength: 60}
    TaskWish:
      type: object
      additionalProperties: false
      required: [spec]
      properties:
        id: {type: [string, 'null'], maxLength: 64, description: Without it one is made.}
        spec: {$ref: '#/components/schemas/TaskSpec'}
    Task:
      type: object
      additionalProperties: false
      required: [id, state, spec, created, start, cursor, behind, attempt, node, lease_left, progress]
      properties:
        id: {type: string}
        state: {enum: [active, cancelled]}
        spec: {$ref: '#/components/schemas/TaskSpec'}
        created: {$ref: '#/components/schemas/Time'}
        start: {type: integer, description: Readings after this seq belong to it.}
        cursor: {type: integer, description: Readings up to this seq are counted.}
        behind: {type: integer, description: Readings after the cursor.}
        attempt: {type: integer}
        node: {type: string}
        lease_left: {type: number, description: Seconds.}
        progress:
          type: object
          additionalProperties: false
          required: [windows, first, last, pending, late, skipped]
          properties:
            windows: {type: integer, description: Those still open to corrections.}
            first: {type: integer, description: The start of the first of them in microseconds since 1970.}
            last: {type: integer}
            pending: {type: integer, description: Windows that wait to be given out.}
            late: {type: integer, description: Readings too old for any of them. They are not counted.}
            skipped: {type: integer, description: Windows of long pauses for which no 0 was given.}

    Cloud:
      type: object
      additionalProperties: false
      required: [url, node, state, tables, last_error]
      properties:
        url: {type: string}
        node: {type: string}
        state: {enum: [following, claiming, idle, shipping, waiting, retrying, stopped]}
        tables: {type: [array, 'null'], items: {$ref: '#/components/schemas/Table'}}
        last_error: {type: string}
        last_error_at: {$ref: '#/components/schemas/Time'}
    Table:
      type: object
      additionalProperties: false
      required: [table, last, synced, backlog_rows, backlog_bytes, lag_seconds, left_seconds, commit]
      properties:
        table: {enum: [readings, frames, gaps]}
        last: {type: integer, description: The last seq of the site.}
        synced: {type: integer, description: Rows up to this seq are in the table or in a gap.}
        backlog_rows: {type: integer}
        backlog_bytes: {type: integer}
        lag_seconds: {type: number, description: The age of the oldest row that it lacks.}
        left_seconds: {type: number, description: Until the backlog is there; 0 where that is not known.}
        commit: {type: integer}
        last_commit: {$ref: '#/components/schemas/Time'}
        orphans_removed: {type: integer}
        last_error: {type: string}
        stopped: {type: boolean}
        care_error: {type: string}
    Retention:
      type: object
      additionalProperties: false
      properties:
        version: {type: [integer, 'null'], minimum: 0, maximum: 18446744073709551615, description: In a PUT the one that is to be replaced.}
        readings: {$ref: '#/components/schemas/Keep'}
        frames: {$ref: '#/components/schemas/Keep'}
        unshipped: {enum: [keep, drop, '', null], default: keep, description: What becomes of rows that the bucket lacks.}
    Keep:
      description: 0 or nothing is no bound.
      type: [object, 'null']
      additionalProperties: false
      properties:
        age: {type: [number, 'null'], minimum: 0, maximum: 3162240000, description: Seconds since the rows were closed.}
        bytes: {anyOf: [{enum: [0, null]}, {type: integer, minimum: 1048576, maximum: 18446744073709551615}], description: Of the files of one node.}

    Site:
      type: object
      additionalProperties: false
      required: [site, node, verdict, gateways, last_seq, last_frame]
      properties:
        site: {type: string}
        node: {type: string, description: The one that was asked.}
        verdict: {$ref: '#/components/schemas/Verdict'}
        gateways: {type: array, items: {$ref: '#/components/schemas/Gateway'}}
        last_seq: {type: integer}
        last_frame: {type: integer}
    Verdict:
      type: object
      additionalProperties: false
      required: [level, headline, detail, do, sentence, reasons]
      properties:
        level: {enum: [healthy, harmed, down], description: A harmed site takes readings. One that is down takes none.}
        headline: {type: string}
        detail: {type: string}
        do: {type: string}
        sentence: {type: string, description: All in one line of English.}
        reasons: {type: array, items: {$ref: '#/components/schemas/Reason'}, description: The most important first.}
    Reason:
      type: object
      additionalProperties: false
      required: [code, node, text, detail, do]
      properties:
        code: {type: string, description: For programs. docs/api.md lists them.}
        node: {type: string, description: Empty where it is of the whole site.}
        device: {type: string}
        since: {$ref: '#/components/schemas/Time'}
        text: {type: string}
        detail: {type: string}
        do: {type: string}
    Event:
      type: object
      additionalProperties: false
      required: [time, code, text]
      properties:
        time: {$ref: '#/components/schemas/Time'}
        code: {type: string, description: "That of a reason, or leader, error or refused."}
        ended: {type: boolean}
        node: {type: string}
        device: {type: string}
        text: {type: string}
    Gateway:
      type: object
      additionalProperties: false
      required: [name, id, address, http, role, health, behind_entries, report]
      properties:
        name: {type: string}
        id: {type: string}
        address: {type: string, description: For the other gateways.}
        http: {type: string}
        role: {enum: [leader, voter, non-voter, joining]}
        health: {type: string, description: "`ok`, or what is wrong in two words."}
        behind_entries: {type: integer}
        report: {oneOf: [{$ref: '#/components/schemas/Report'}, {type: 'null'}]}
    Report:
      description: What a gateway says of itself.
      type: object
      additionalProperties: false
      required: [state, term, version, level, uptime_seconds, clock, disk, applied_index, missing, readings_per_second, names_full, diverged]
      properties:
        state: {$ref: '#/components/schemas/NodeState'}
        term: {type: integer}
        unready: {type: string}
        version: {type: string}
        level: {type: integer, description: The newest that it knows.}
        uptime_seconds: {type: number}
        clock: {type: string}
        disk:
          type: object
          additionalProperties: false
          required: [state, free, total, days_until_full]
          properties:
            state: {enum: [ok, short, full]}
            free: {type: integer}
            total: {type: integer}
            days_until_full: {type: [number, 'null']}
        applied_index: {type: integer}
        missing: {type: integer}
        readings_per_second: {type: number, description: Of the site. Only the leader knows.}
        refusing: {type: boolean}
        exposed_devices: {type: integer}
        names_full: {type: number, description: The part of the room for names that is taken.}
        diverged: {type: boolean}
        other_history: {type: array, items: {type: string}}
        parts: {$ref: '#/components/schemas/Parts'}
    Parts:
      type: object
      additionalProperties: false
      properties:
        bucket:
          type: object
          additionalProperties: false
          required: [behind_seconds, backlog_readings, due_seconds]
          properties:
            behind_seconds: {type: number, description: The age of the oldest row that it lacks.}
            backlog_readings: {type: integer}
            due_seconds: {type: number, description: Until they are shipped.}
            failure: {type: string}
            stopped: {type: boolean}
        webhook:
          type: object
          additionalProperties: false
          required: [sent, digest, failures]
          properties:
            sent: {type: integer}
            digest: {type: string}
            failures: {type: integer}
        failed_cameras:
          type: array
          items: {type: object, additionalProperties: false, required: [device, failure], properties: {device: {type: string}, failure: {type: string}}}
        failed_backup: {type: object, additionalProperties: false, required: [dir, failure], properties: {dir: {type: string}, failure: {type: string}}}
    NodeState: {enum: [leader, follower, candidate, waiting, recovering, removed, stopped]}
    Member:
      type: object
      additionalProperties: false
      required: [name, id, address, role, alive, http, coap, health, behind_entries, report]
      properties:
        name: {type: string}
        id: {type: string}
        address: {type: string, description: For the other gateways.}
        role: {enum: [leader, voter, non-voter, joining]}
        alive: {type: boolean, description: As gossip sees it.}
        http: {type: string}
        coap: {type: string}
        health: {type: string, description: "`ok`, or what is wrong in two words."}
        behind_entries: {type: integer}
        report: {oneOf: [{$ref: '#/components/schemas/Report'}, {type: 'null'}]}
    Status:
      type: object
      additionalProperties: false
      required: [verdict, gateways, node, site, leader, state, ready, version, level, term, commit_index, applied_index, log_bytes, digest, clock,
        clock_off_seconds, last_seq, last_frame, head_readings, cuts, missing, synced_seq, retained_from, retained_frame, copies_from, gaps,
        gap_readings, gap_frames, erasing, refusing, names, disk, scrub]
      properties:
        verdict: {$ref: '#/components/schemas/Verdict'}
        gateways: {type: array, items: {$ref: '#/components/schemas/Gateway'}}
        node: {type: string}
        site: {type: string}
        leader: {type: string, description: Empty for none.}
        state: {$ref: '#/components/schemas/NodeState'}
        ready: {type: boolean}
        unready: {type: string, description: Why it is not ready.}
        version: {type: string}
        level: {type: integer, description: Which commands and formats the site may use.}
        level_waits: {type: string}
        term: {type: integer}
        commit_index: {type: integer}
        applied_index: {type: integer}
        log_bytes: {type: integer, description: What a start replays.}
        digest: {type: string}
        alarm: {type: string, description: What to do where the states of the nodes differ.}
        other_history: {type: array, items: {type: string}, description: Nodes that go on with another history of this site.}
        clock: {type: string, description: "`ok`, `unknown`, or how far it is off."}
        clock_off_seconds: {type: number}
        last_seq: {type: integer}
        last_frame: {type: integer}
        head_readings: {type: integer}
        cuts: {type: integer}
        missing: {type: integer, description: Cuts whose rows this node still fetches.}
        synced_seq: {type: integer, description: Readings up to this seq are in the bucket.}
        retained_from: {type: integer, description: The first reading that the site has not dropped.}
        retained_frame: {type: integer}
        copies_from: {type: integer}
        gaps: {type: integer}
        gap_readings: {type: integer}
        gap_frames: {type: integer}
        erasing: {type: integer, description: Devices whose erased rows may still lie in a file.}
        exposed_devices: {type: integer, description: Those whose keys a stolen gateway had.}
        refusing: {type: boolean, description: No majority has room.}
        names:
          type: object
          required: [series, units, latest_bytes]
          maxProperties: 3
          additionalProperties:
            type: object
            additionalProperties: false
            required: [used, most]
            properties:
              used: {type: integer}
              most: {type: integer}
        disk: {$ref: '#/components/schemas/Disk'}
        scrub: {$ref: '#/components/schemas/Scrub'}
        cloud: {$ref: '#/components/schemas/Cloud'}
        cameras: {type: array, items: {$ref: '#/components/schemas/CameraStatus'}}
        backup:
          type: object
          additionalProperties: false
          required: [dir]
          properties:
            dir: {type: string}
            last: {type: string, description: The newest file.}
            error: {type: string, description: Why last night's file is not there.}
    Disk:
      description: Sizes are bytes.
      type: object
      additionalProperties: false
      required: [state, free, total, reserve, reserve_held, readings, frames, days_until_full]
      properties:
        state: {enum: [ok, short, full]}
        free: {type: integer}
        total: {type: integer}
        reserve: {type: integer}
        reserve_held: {type: boolean}
        readings: {type: integer}
        frames: {type: integer}
        days_until_full: {type: [number, 'null']}
    Scrub:
      description: What the node found when it read its files again, since it started.
      type: object
      additionalProperties: false
      required: [bytes, rounds, found, fetched, merged, rot]
      properties:
        bytes: {type: integer}
        rounds: {type: integer}
        found: {type: integer}
        fetched: {type: integer}
        merged: {type: integer}
        rot:
          type: object
          required: [segments, snapshots, log, votes, identity]
          maxProperties: 5
          additionalProperties:
            type: object
            additionalProperties: false
            required: [found, repaired]
            properties:
              found: {type: integer}
              repaired: {type: integer}
    CameraStatus:
      description: What a camera that this node watches does, and why pictures of it were skipped.
      type: object
      additionalProperties: false
      required: [device, source, connected, connects, frames, replaced, too_large, broken, events, stored, dropped, refused, unresolved]
      properties:
        device: {type: string}
        source: {type: string}
        connected: {type: boolean}
        last_error: {type: string}
        connects: {type: integer}
        frames: {type: integer}
        replaced: {type: integer}
        too_large: {type: integer}
        broken: {type: integer}
        last_skip: {type: string}
        events: {type: integer}
        stored: {type: integer}
        dropped: {type: integer}
        refused: {type: integer}
        unresolved: {type: integer}

    Vote:
      type: object
      additionalProperties: false
      required: [vote]
      properties:
        vote: {type: boolean}
    Removed:
      type: object
      additionalProperties: false
      required: [removed]
      properties:
        removed: {type: string}
        recovery_key: {type: string, description: "After a theft a new one, shown this once."}
        exposed_devices: {type: integer}
    Remains:
      type: object
      additionalProperties: false
      required: [node, site, lost, term, index, last_seq, open]
      properties:
        node: {type: string}
        site: {type: string}
        lost: {type: array, items: {type: string}, description: The voters that do not answer.}
        term: {type: integer, description: "Of the last entry in its log, as are index and as_of."}
        index: {type: integer}
        as_of: {type: string}
        last_seq: {type: integer}
        open: {type: integer}
    Newcomer:
      type: object
      additionalProperties: false
      required: [id, address, level]
      properties:
        id: {type: string}
        address: {type: string, description: "HOST:PORT for the other gateways."}
        level: {type: integer, minimum: 0, maximum: 4294967295}
        token: {type: array, items: {type: integer, minimum: 0, maximum: 255}, description: It is passed over.}
    Welcome:
      type: object
      additionalProperties: false
      required: [site, servers, index, gossip, version, join]
      properties:
        site: {type: string}
        servers: {type: array, items: {type: object}}
        index: {type: integer}
        gossip: {type: array, items: {type: string}, description: Its keys.}
        version: {type: integer}
        join: {type: array, items: {type: string}, description: Where the gateways gossip.}

    Login:
      type: object
      additionalProperties: false
      required: [name, hash]
      properties:
        name: {type: string, pattern: '^[^\x00-\x1f\x7f-\x9f]*$', minLength: 1, maxLength: 128}
        hash: {type: string, pattern: '^[0-9a-fA-F]{64}$', description: The SHA-256 of a secret of 16 bytes that you made.}
    LoggedIn:
      type: object
      additionalProperties: false
      required: [site, role, name, gateways]
      properties:
        site: {type: string}
        role: {$ref: '#/components/schemas/Role'}
        name: {type: string}
        gateways: {type: array, items: {type: string}, description: The URLs of all doors.}
    TokenWish:
      type: object
      additionalProperties: false
      required: [role]
      properties:
        role: {$ref: '#/components/schemas/Role'}
        name: {type: [string, 'null'], maxLength: 128}
        uses: {type: [integer, 'null'], minimum: 0, maximum: 64, description: "Without it 1, and 8 for gateways."}
        lasting: {type: [boolean, 'null'], description: "For a program. It has a name, no uses, and another role than gateway."}
    NewToken:
      type: object
      additionalProperties: false
      required: [id, token, node]
      properties:
        id: {type: string}
        token: {type: string}
        node: {type: string, description: A gateway at which it can be used.}
    Token:
      type: object
      additionalProperties: false
      required: [id, role, name, created]
      properties:
        id: {type: string}
        role: {$ref: '#/components/schemas/Role'}
        name: {type: string}
        created: {$ref: '#/components/schemas/Time'}
        uses: {type: integer}
        used: {type: integer}
        expires_in: {type: number, description: Seconds of the site's clock.}

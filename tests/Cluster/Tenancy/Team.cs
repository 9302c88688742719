namespace Orchestrator.Cluster.Tenancy;

/// <summary>A team with its application's folder, and the namespace that it has now.</summary>
sealed class Team(string name, string folder)
{
    public string Name => name;

    public string Folder => folder;

    public string Namespace { get; private set; } = "";

    /// <summary>All that it ever had, also those of its earlier namespaces and the withdrawn ones.</summary>
    public List<Reader> Users { get; } = [];

    public Reader Member => Users.Last(each => each.Name.Contains("-member-", StringComparison.Ordinal));

    public Reader Viewer => Users.Last(each => each.Name.Contains("-viewer-", StringComparison.Ordinal));

    public Reader Contractor => Users.Last(each => each.Name.Contains("-contractor-", StringComparison.Ordinal));

    /// <summary>Revisions of its present namespace to roll back to.</summary>
    public List<string> Checkpoints { get; } = [];

    public bool HasBackup { get; set; }

    public Marker this[Place place] => new(name, place);

    public void MoveTo(string @namespace)
    {
        (Namespace, HasBackup) = (@namespace, false);
        Checkpoints.Clear();
    }

    /// <summary>Its build and its pods call each server, with a path that begins with who they are.</summary>
    /// <param name="builder">Who the build is. A pod is its namespace.</param>
    public void WriteApplication(IEnumerable<string> servers, string builder, int release)
    {
        Directory.CreateDirectory(folder);
        Write("secret.env", $"PASSWORD={this[Place.Secret]}\n");
        Write("secret.env.preview", $"PASSWORD={this[Place.Secret]}\n");
        Write("image", $"{this[Place.Image]}\n");
        Write("dump", $"{this[Place.Dump]}\n");
        Write(
            "call",
            $"for server in {string.Join(' ', servers)}; do timeout 2 wget -qO- http://$server/$1 & done; wait\n"
        );
        Write(
            "start",
            $$"""
            echo {{this[Place.Volume]}} >/data/marker
            sh /app/call "$(awk '/^search/{print $2}' /etc/resolv.conf | cut -d. -f1)/$PASSWORD"
            echo {{this[Place.Log]}} {{release}}
            exec httpd -f -p 8080 -h /app
            """
        );
        Write(
            "Dockerfile",
            $"""
            FROM hello:1
            COPY image dump call start /app/
            RUN sh /app/call "{builder}/$(cat /app/image)"
            CMD ["sh", "/app/start"]
            """
        );
        Write(
            "compose.yaml",
            """
            services:
              web:
                build: .
                env_file: secret.env
                ports: ["80:8080"]
                volumes: [data:/data]
                stop_grace_period: 1s
              quiet:
                build: .
                command: [sh, -c, "cat /app/dump; exec sleep 3600"]
                logging: {driver: none}
                stop_grace_period: 1s
            volumes:
              data:
            """
        );
    }

    /// <summary>A pod whose error quotes its password, which raises an alert.</summary>
    public string Broken =>
        $$"""
            apiVersion: v1
            kind: Secret
            metadata: {name: broken}
            stringData: {PASSWORD: {{this[Place.Secret]}} }
            ---
            apiVersion: v1
            kind: Pod
            metadata: {name: broken}
            spec:
              containers: [{name: main, image: "hello:1", command: ["/no/$(PASSWORD)"], envFrom: [{secretRef: {name: broken} }]}]
            """;

    void Write(string file, string text) => File.WriteAllText(Path.Combine(folder, file), text);
}

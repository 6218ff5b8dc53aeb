using System.Text.Json;

namespace ActorCluster.Server.Nodes;

/// <summary>One node process and where it is reached; addresses are host:port.</summary>
/// <param name="Name">The node's name.</param>
/// <param name="Pid">The process that runs it; 0 while none does.</param>
/// <param name="Client">gRPC for clients.</param>
/// <param name="Http">HTTP.</param>
/// <param name="Remoting">Actor remoting between the nodes.</param>
internal sealed record RunningNode(string Name, int Pid, string Client, string Http, string Remoting);

/// <summary>The file that says which node processes run: <c>{"nodes":[{"name":…,"pid":…,"client":…,"http":…,"remoting":…},…]}</c>.</summary>
/// <remarks>A node that does not run has no <c>pid</c>.</remarks>
internal static class NodesFile
{
    /// <summary>The nodes in the file; none where there is no file.</summary>
    /// <exception cref="StartRefusedException">It does not say which nodes there are.</exception>
    public static IReadOnlyList<RunningNode> Read(string path)
    {
        if (!File.Exists(path)) return [];
        try
        {
            using var file = JsonDocument.Parse(File.ReadAllBytes(path));
            return [.. file.RootElement.GetProperty("nodes").EnumerateArray().Select(node => new RunningNode(
                Text(node, "name"), 0, Text(node, "client"), Text(node, "http"), Text(node, "remoting")))];
        }
        catch (Exception cause) when (cause is JsonException or KeyNotFoundException or InvalidOperationException)
        {
            throw new StartRefusedException([$"{path} does not say which nodes were here: {cause.Message} Put it back, or delete it if you know that the folder's nodes are those that you start"]);
        }
    }

    /// <summary>Replaces the file as a whole, so that a reader never sees half of it.</summary>
    public static void Write(string path, IEnumerable<RunningNode> nodes)
    {
        // The serializer would take a tenth of a second to look at the type, while the nodes need the processor to start.
        var temporary = path + ".new";
        using (var file = File.Create(temporary))
        using (var json = new Utf8JsonWriter(file, new JsonWriterOptions { Indented = true }))
        {
            json.WriteStartObject();
            json.WriteStartArray("nodes");
            foreach (var node in nodes)
            {
                json.WriteStartObject();
                json.WriteString("name", node.Name);

                // For kill, the ID 0 means the caller's own process group.
                if (node.Pid != 0)
                {
                    json.WriteNumber("pid", node.Pid);
                }

                json.WriteString("client", node.Client);
                json.WriteString("http", node.Http);
                json.WriteString("remoting", node.Remoting);
                json.WriteEndObject();
            }

            json.WriteEndArray();
            json.WriteEndObject();
        }

        DiskNames.Move(temporary, path, overwrite: true);
    }

    private static string Text(JsonElement node, string property) => node.GetProperty(property).GetString() ?? throw new JsonException($"A node has no {property}.");
}

using System.Net;
using System.Reflection;
using ActorCluster.Client.Wire;
using ActorCluster.Client.Wire.Commits;
using ActorCluster.Kv.Wire;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Surface;

/// <summary>gRPC as clients speak it, and the messages of which the log is made.</summary>
[Collection(nameof(SteadyCluster))]
public sealed class ProtocolTests(SteadyCluster shared)
{
    /// <summary>All that etcd's v3 interface has; what is not served is answered UNIMPLEMENTED.</summary>
    private static readonly (string Service, string[] Methods)[] Etcd =
    [
        ("KV", ["Range", "Put", "DeleteRange", "Txn", "Compact"]),
        ("Watch", ["Watch"]),
        ("Lease", ["LeaseGrant", "LeaseRevoke", "LeaseKeepAlive", "LeaseTimeToLive", "LeaseLeases"]),
        ("Cluster", ["MemberAdd", "MemberRemove", "MemberUpdate", "MemberList", "MemberPromote"]),
        ("Maintenance", ["Alarm", "Status", "Defragment", "Hash", "HashKV", "Snapshot", "MoveLeader"]),
    ];

    [Fact]
    public void Every_message_keeps_its_fields_and_their_numbers() =>
        SurfaceRecord.Check("protocols.txt", typeof(ClusterNode).Assembly.GetTypes()
            .Select(type => type.GetProperty("Descriptor", BindingFlags.Public | BindingFlags.Static)?.GetValue(null))
            .OfType<FileDescriptor>()
            .Append(CommitsReflection.Descriptor)
            .SelectMany(file => file.MessageTypes.SelectMany(LinesOf).Concat(file.EnumTypes.SelectMany(LinesOf))));

    [Fact]
    public async Task Every_method_that_was_served_is_served()
    {
        List<string> served = [];
        foreach (var method in Etcd.SelectMany(service => service.Methods.Select(method => $"/etcdserverpb.{service.Service}/{method}")))
        {
            if (await IsServedAsync(method))
            {
                served.Add(method);
            }
        }

        SurfaceRecord.Check("grpc-methods.txt", served);
    }

    [Fact]
    public async Task Metadata_keep_their_names()
    {
        using var client = new GrpcClient(shared.Cluster.Nodes[0].Client);
        var metadata = new GrpcMetadata(
            ("actorcluster-consistency", "bounded"), ("actorcluster-max-age", "1m"), ("actorcluster-min-revision", "1"));
        var range = new RangeRequest { Key = ByteString.CopyFromUtf8("k") };
        await client.CallAsync("/etcdserverpb.KV/Range", range, RangeResponse.Parser, CancellationToken.None, metadata);
        Assert.Equal("bounded", metadata.Response["actorcluster-consistency"]);
        var refused = await Assert.ThrowsAsync<GrpcException>(() => client.CallAsync(
            "/etcdserverpb.Cluster/MemberRemove", new MemberRemoveRequest { ID = 1 }, MemberRemoveResponse.Parser, CancellationToken.None));
        Assert.Equal("no member has the id 1", refused.Detail);
        var own = metadata.Response.Keys.Where(name => name.StartsWith("actorcluster-", StringComparison.Ordinal));
        SurfaceRecord.Check("grpc-metadata.txt", own.Append(GrpcException.DetailHeader).Append(FailureCodes.Header));
    }

    /// <summary>An empty message is enough for an answer: at worst that it lacks something.</summary>
    private async Task<bool> IsServedAsync(string method)
    {
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false }) { Timeout = TimeSpan.FromSeconds(30) };
        using var request = new HttpRequestMessage(HttpMethod.Post, $"http://{shared.Cluster.Nodes[0].Client}{method}")
        {
            Version = HttpVersion.Version20,
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
            Content = new ByteArrayContent(new byte[GrpcClient.FrameHeaderSize]) { Headers = { { "content-type", "application/grpc" } } },
        };
        request.Headers.TryAddWithoutValidation("te", "trailers");
        using var response = await http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
        Assert.Equal(HttpStatusCode.OK, response.StatusCode);
        return !response.Headers.TryGetValues("grpc-status", out var status) || status.Single() != $"{(int)GrpcStatusCode.Unimplemented}";
    }

    private static IEnumerable<string> LinesOf(MessageDescriptor message) =>
    [
        $"{message.FullName} is {message.ClrType?.FullName ?? "an entry of a map"}",
        .. message.Fields.InFieldNumberOrder().Select(field =>
            $"{message.FullName} {field.FieldNumber} {TypeOf(field)} {field.Name}{Choice(field)}"),
        .. message.NestedTypes.SelectMany(LinesOf),
        .. message.EnumTypes.SelectMany(LinesOf),
    ];

    private static IEnumerable<string> LinesOf(EnumDescriptor type) =>
        type.Values.Select(value => $"{type.FullName} {value.Number} {value.Name}");

    private static string TypeOf(FieldDescriptor field) => (field.IsRepeated ? "repeated " : "") + field.FieldType switch
    {
        FieldType.Message => field.MessageType.FullName,
        FieldType.Enum => field.EnumType.FullName,
        var scalar => scalar.ToString().ToLowerInvariant(),
    };

    private static string Choice(FieldDescriptor field) => field.RealContainingOneof is { } choice ? $", one of {choice.Name}" : "";
}

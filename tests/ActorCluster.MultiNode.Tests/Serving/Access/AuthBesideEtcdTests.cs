using ActorCluster.Auth.Wire;
using ActorCluster.Client.Wire;
using ActorCluster.MultiNode.Tests.Grpc;
using Google.Protobuf;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Access;

/// <summary>Sends the same random calls of the Auth service to a node and to etcd, and compares answers, codes and texts.</summary>
[Long]
public sealed class AuthBesideEtcdTests
{
    private const int Seed = 1;

    [FactNeeding("etcd")]
    public async Task The_auth_service_answers_as_etcd_does()
    {
        await using var etcd = new RealEtcd(1, "--bcrypt-cost=4");
        await using var node = await ServedNode.AloneAsync("actorcluster.auth.bcrypt-cost = 4");
        using GrpcClient theirs = new(etcd.Endpoints[0]), ours = new(node.Client);
        await etcd.WhenServingAsync();
        var (random, answers) = (new Random(Seed), new HashSet<string>());
        string? theirToken = null, ourToken = null;
        for (var step = 0; step < 500; step++)
        {
            var request = AnyRequest(random);
            var expected = await AnswerAsync(theirs, request, theirToken);
            var actual = await AnswerAsync(ours, request, ourToken);
            Assert.True(expected == actual, $"seed {Seed}, step {step}, {request.Descriptor.Name} {request}:\n{expected}\n{actual}");
            answers.Add(actual);
            if (request is AuthEnableRequest && actual == "{ }")
            {
                (theirToken, ourToken) = (await TokenAsync(theirs), await TokenAsync(ours));
            }
            else if (request is AuthDisableRequest)
            {
                theirToken = null; // etcd 3.4 refuses an old token even while authentication is off; a node ignores it.
            }
        }

        Assert.Contains("InvalidArgument etcdserver: invalid auth management", answers);
    }

    private static IMessage AnyRequest(Random random)
    {
        var (user, role, key) = (Any("root", "root", "ann", ""), Any("root", "root", "r", "r", ""), Any("a", "b", "c"));
        var permission = new Permission
        {
            PermType = (Permission.Types.Type)random.Next(3),
            Key = ByteString.CopyFromUtf8(key),
            RangeEnd = ByteString.CopyFromUtf8(key == "a" ? "" : "z"),
        };
        return random.Next(22) switch
        {
            0 or 1 => new AuthEnableRequest(),
            2 => new AuthDisableRequest(),
            3 or 4 => new AuthUserAddRequest { Name = user, Password = "p", Options = new() },
            5 => new AuthUserDeleteRequest { Name = user },
            6 => new AuthUserGetRequest { Name = user },
            7 => new AuthUserListRequest(),
            8 => new AuthUserChangePasswordRequest { Name = "ann", Password = Any("p", "q") },
            9 => new AuthUserRevokeRoleRequest { Name = user, Role = role },
            10 or 11 => new AuthRoleAddRequest { Name = role },
            12 => new AuthRoleDeleteRequest { Role = role },
            13 => new AuthRoleGetRequest { Role = "r" },
            14 => new AuthRoleListRequest(),
            15 or 16 => new AuthRoleGrantPermissionRequest { Name = role, Perm = permission },
            17 => new AuthRoleRevokePermissionRequest { Role = role, Key = permission.Key, RangeEnd = permission.RangeEnd },
            18 => new AuthenticateRequest { Name = user, Password = Any("p", "q") },
            _ => new AuthUserGrantRoleRequest { User = user, Role = role },
        };

        string Any(params string[] choices) => choices[random.Next(choices.Length)];
    }

    private static async Task<string> TokenAsync(GrpcClient server)
    {
        var root = new AuthenticateRequest { Name = "root", Password = "p" };
        return (await server.CallAsync("/etcdserverpb.Auth/Authenticate", root, AuthenticateResponse.Parser, default)).Token;
    }

    /// <summary>The answer without its header and token, or the failure.</summary>
    private static async Task<string> AnswerAsync(GrpcClient server, IMessage request, string? token)
    {
        var method = AuthReflection.Descriptor.Services[0].Methods.Single(method => method.InputType == request.Descriptor);
        try
        {
            // A message with a header alone keeps the other fields as unknown ones.
            var metadata = token is null ? null : new GrpcMetadata(("token", token));
            var any = await server.CallAsync($"/etcdserverpb.Auth/{method.Name}", request, AuthEnableResponse.Parser, default, metadata);
            any.Header = null;
            return request is AuthenticateRequest ? "a token" : $"{method.OutputType.Parser.ParseFrom(any.ToByteArray())}";
        }
        catch (GrpcException e)
        {
            return $"{e.Code} {e.Message}";
        }
    }
}

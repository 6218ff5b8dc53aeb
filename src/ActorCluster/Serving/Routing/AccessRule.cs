using ActorCluster.Access;
using ActorCluster.Core.Auth;
using Google.Protobuf;
using Microsoft.AspNetCore.Http;

namespace ActorCluster.Routing;

/// <summary>What one gRPC method or HTTP route needs.</summary>
/// <param name="Check">Checks a caller without the role root. It gets the message that <see cref="Parser"/> has read, if any.</param>
internal sealed record AccessRule(Func<Caller, HttpContext, IMessage?, ValueTask> Check)
{
    public static AccessRule AnyUser { get; } = new((_, _, _) => default);

    public static AccessRule Anyone { get; } = AnyUser with { IsAnonymous = true };

    public static AccessRule Root { get; } = Request((caller, _) => caller.RequireRoot());

    /// <summary>Root, or the administrator of the request's named space.</summary>
    public static AccessRule Administrator { get; } = Request((caller, _) => caller.RequireAdministrator());

    /// <summary>Reads the single message of a gRPC call; null if the check does not need it.</summary>
    public MessageParser? Parser { get; init; }

    /// <summary>Whether a node answers it without a leader, so that the check must not wait for one.</summary>
    public bool IsLocal { get; init; }

    /// <summary>How fresh the users must be for a gRPC call, if that depends on the message that <see cref="Parser"/> has read.</summary>
    public Func<HttpContext, IMessage, ReadDemand>? Level { get; init; }

    /// <summary>Whether a request asks for a stream over HTTP, which ends when its caller loses a permission.</summary>
    public Func<HttpRequest, bool>? IsStream { get; init; }

    /// <summary>Whether it may wait for data that do not exist yet. It then fails when its caller loses a permission.</summary>
    public bool MayWait { get; init; }

    /// <summary>Whether it ends its wait by itself when the server stops.</summary>
    public bool AnswersAtStop { get; init; }

    /// <summary>Whether a failed login is told in the answer to each message, and not by the end of the stream.</summary>
    public bool RefusesMessages { get; init; }

    /// <summary>Whether it tells of the node alone, and so is answered while the node cannot know yet that authentication is on.</summary>
    public bool IsDiagnosis { get; init; }

    private bool IsAnonymous { get; init; }

    /// <summary>A named space shows nothing without a login, not even its health and its metrics.</summary>
    public bool NeedsLoginAt(ServedReplica replica, HttpContext context) =>
        !IsAnonymous || (!replica.IsDefault && replica.View.Auth.Current.State.IsEnabled) || BarredRequest.Is(context);

    public static AccessRule Local(AccessRule rule) => rule with { IsLocal = true };

    public static AccessRule Request(Func<Caller, HttpContext, ValueTask> check) => new((caller, context, _) => check(caller, context));

    public static AccessRule Request(Action<Caller, HttpContext> check) => new((caller, context, _) =>
    {
        check(caller, context);
        return default;
    });

    /// <summary>
    /// Needs the permission for a name. Topics, sagas and the rest have names among the keys, such as <c>+topics/orders</c>, so that etcd's
    /// roles and tools serve them too.
    /// </summary>
    /// <param name="access">What the route does.</param>
    /// <param name="name">To what. <c>{x}</c> stands for a value of the route, a last <c>*</c> for every ending.</param>
    public static AccessRule Needs(KeyAccess access, string name)
    {
        var parts = name.TrimEnd('*').Split('{', '}');
        return Request((caller, context) =>
        {
            var filled = string.Concat(parts.Select((part, i) => i % 2 == 0 ? part : context.RouteValue(part)));
            caller.Require(access, name.EndsWith('*') ? NamedPermissions.AllUnder(filled) : NamedPermissions.Named(filled));
        });
    }

    public static AccessRule Call<T>(Func<Caller, T, ValueTask> check)
        where T : IMessage<T>, new() =>
        new((caller, _, message) => check(caller, (T)message!))
        {
            Parser = new MessageParser<T>(() => new()).WithDiscardUnknownFields(true),
        };

    public static AccessRule Call<T>(Action<Caller, T> check)
        where T : IMessage<T>, new() => Call<T>((caller, message) =>
        {
            check(caller, message);
            return default;
        });

    /// <summary>The level that a read's headers ask for. Wrong ones are left for the read to refuse.</summary>
    public static ReadDemand LevelOfRead(HttpContext context, Consistency otherwise)
    {
        try
        {
            return ReadHeaders.Read(context.Request.Headers, otherwise);
        }
        catch (FormatException)
        {
            return otherwise;
        }
    }

    /// <summary>Reads a body as its route will, and leaves it for the route.</summary>
    public static async Task<T> PeekAsync<T>(HttpContext context, Func<HttpContext, Task<T>> read)
    {
        context.Request.EnableBuffering(bufferThreshold: int.MaxValue);
        var body = await read(context);
        context.Request.Body.Position = 0;
        return body;
    }
}

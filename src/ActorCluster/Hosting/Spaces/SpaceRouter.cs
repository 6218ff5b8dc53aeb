using System.Security.Cryptography.X509Certificates;
using ActorCluster.Access;
using ActorCluster.Client.Wire;
using ActorCluster.Core.Spaces;
using ActorCluster.Gateway;
using ActorCluster.Grpc;
using ActorCluster.Http;
using ActorCluster.Routing;
using ActorCluster.Spaces;
using ActorCluster.Spaces.Replicas;
using ActorCluster.Spaces.Transport;
using Google.Protobuf;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Code = ActorCluster.Machine.Wire.Failure.Types.Code;
using Incarnation = ActorCluster.Client.Values.Incarnation;
using Route = ActorCluster.Routing.Route;

namespace ActorCluster.Hosting.Spaces;

/// <summary>
/// Sends a request to its space: to this node's replica, or by a relay to another node's. The space is that of the request's header, else
/// that of its task hub, else its user's default. A caller without any permission there gets no further.
/// </summary>
internal sealed class SpaceRouter(
    PlanView plans, SpaceAccess access, AccessGate gate, AuthView auth, Func<HttpContext, Route, RequestTarget, Task> answerHere)
{
    public Task PassAsync(HttpContext context, Route route, RequestTarget target)
    {
        var request = context.Request;
        var mayNameSpace = route is GatewayRoute || request.Headers.ContainsKey(SpaceHeader.Name)
            || SpaceSelection.TaskHubOf(request, route.Scope) is not null;
        return gate.IsOpen && !mayNameSpace ? answerHere(context, route, target) : RouteAsync(context, route, target);
    }

    /// <summary>Routes a message object of the node's own host, which names its space by the header alone.</summary>
    /// <returns>Null if this node has no replica of the space.</returns>
    /// <exception cref="GrpcException">The call has failed.</exception>
    public async Task<IMessage?> PassOwnAsync(UnaryCall call, Func<UnaryCall, Task<IMessage>> answer)
    {
        string? name = call.Headers[SpaceHeader.Name];
        if (name is null || name == Space.Default)
        {
            return await answer(call);
        }

        try
        {
            call.ResponseHeaders[SpaceHeader.Name] = name;
            if (access.LocalOf(await FindAsync(name, call.Headers, call.ResponseHeaders, call.RequestAborted)) is not { } replica)
            {
                return null;
            }

            using var use = await WaitForUseAsync(access.UseAsync(replica).AsTask(), call.RequestAborted);
            using var aborted = CancellationTokenSource.CreateLinkedTokenSource(call.RequestAborted, use.Served.Stopped);
            return await answer(call with { Target = call.Target.At(use.Served), RequestAborted = aborted.Token });
        }
        catch (Exception cause) when (cause is FormatException or ReadUnavailableException)
        {
            throw StatusOf(cause);
        }
    }

    /// <summary>A canceled caller does not wait for its space to wake.</summary>
    private static async Task<ReplicaUse> WaitForUseAsync(Task<ReplicaUse> waking, CancellationToken aborted)
    {
        try
        {
            return await waking.WaitAsync(aborted);
        }
        catch (OperationCanceledException)
        {
            ReleaseAsync().Observe("the waking of a space for a canceled call");
            throw;
        }

        async Task ReleaseAsync() => (await waking).Dispose();
    }

    private async Task RouteAsync(HttpContext context, Route route, RequestTarget target)
    {
        Task answering;
        try
        {
            var name = await ChooseAsync(context, route.Scope, target.CertificateOf(context));
            var isEntered = name != Space.Default && (gate.IsOpenTo(context) || await MayEnterAsync(context, target, name));
            var space = !isEntered ? null
                : await FindAsync(name, context.Request.Headers, context.Response.Headers, context.RequestAborted);
            answering = space is null ? answerHere(context, route, target)
                : access.LocalOf(space) is { } replica ? AnswerAsync(context, route, target, await access.UseAsync(replica))
                : RelayAsync(context, route, target, access.Open(space, RelayProtocol.Http));
        }
        catch (Exception cause) when (cause is FormatException or ReadUnavailableException)
        {
            answering = RefuseAsync(context, route, cause);
        }

        await answering;
    }

    /// <summary>The request then goes to the result's group, so it cannot reach a later incarnation than the one checked here.</summary>
    private async ValueTask<Space> FindAsync(string name, IHeaderDictionary request, IHeaderDictionary response, CancellationToken aborted)
    {
        string? header = request[Incarnation.Header];
        var required = header is null or Incarnation.Any ? null : Incarnation.Parse(header);
        var space = await plans.FindServedAsync(name, aborted);
        if (space is not null && required?.Allows(space.Incarnation) == false)
        {
            // The caller may know a newer plan than this node.
            await plans.ReadAsync(Consistency.Linearizable, aborted);
            space = await plans.FindServedAsync(name, aborted);
        }

        if (space is null)
        {
            throw new FormatException(PlainText.OneLine(plans.Current.AbsenceOf(name)));
        }

        if (required?.Allows(space.Incarnation) == false)
        {
            throw new SpaceReplacedException(name);
        }

        if (header is not null)
        {
            response[Incarnation.Header] = space.Incarnation.ToString();
        }

        return space;
    }

    private async ValueTask<bool> MayEnterAsync(HttpContext context, RequestTarget target, string name)
    {
        try
        {
            await gate.AdmitToSpaceAsync(context, target.CertificateOf(context), name, Absence);
            return true;
        }
        catch (AccessRefusedException refusal)
        {
            BarredRequest.Mark(context, refusal);
            return false;
        }

        string? Absence() => plans.Current is var plan && plan.Deleted.Contains(name) ? plan.AbsenceOf(name) : null;
    }

    private async ValueTask<string> ChooseAsync(HttpContext context, RouteScope scope, X509Certificate2? certificate)
    {
        var named = SpaceSelection.NamedBy(context.Request);
        if (named is not null)
        {
            context.Response.Headers[SpaceHeader.Name] = named == Space.Default ? named : Checked(named);
        }

        // Any other task hub is served by the default space, as all were before there were spaces.
        if (SpaceSelection.TaskHubOf(context.Request, scope) is { } hub && await PlanAsync(context.RequestAborted) is var plan
            && (plan.Find(hub) is not null || (named is null && plan.Deleted.Contains(hub))))
        {
            return named is null || named == hub ? hub : throw SpaceSelection.Spanning(named, hub);
        }

        if (named == Space.Default || !SpaceSelection.IsForSpace(scope, named))
        {
            return Space.Default;
        }

        if (named is not null || OwnCaller.HasSent(context))
        {
            return named ?? Space.Default;
        }

        SpaceChoice.MarkByUser(context);
        return await gate.Logins.DefaultSpaceOfAsync(context, certificate, auth.Current);

        static string Checked(string name) => Space.CheckName(name) is { } wrong ? throw new FormatException(wrong.Message) : name;
    }

    private async ValueTask<SpacePlan> PlanAsync(CancellationToken cancellation) =>
        plans.IsConfirmed ? plans.Current : await plans.ReadAsync(Consistency.Lease, cancellation);

    private async Task AnswerAsync(HttpContext context, Route route, RequestTarget arrival, ReplicaUse use)
    {
        using (use)
        {
            var target = arrival.At(use.Served);
            using var atStop = target.Served.Stopped.UnsafeRegister(static context => ((HttpContext)context!).Abort(), context);
            await answerHere(context, route, target);
        }
    }

    /// <summary>The other node knows nothing of the prefixes under which an application has mapped a route.</summary>
    private static string PathToRelay(HttpContext context, Route route)
    {
        var path = context.Request.Path.Value ?? "";
        var prefixes = context.GetEndpoint() is RouteEndpoint mapped ? mapped.RoutePattern.PathSegments.Count - route.Path.Count('/') : 0;
        return "/" + string.Join('/', path.Split('/').Skip(1 + prefixes));
    }

    private static async Task RelayAsync(HttpContext context, Route route, RequestTarget target, RelayCall call)
    {
        try
        {
            await HttpRelay.SendAsync(context, call, PathToRelay(context, route), target.CertificateOf(context));
        }
        catch (RelayException cause) when (!context.Response.HasStarted && !context.RequestAborted.IsCancellationRequested)
        {
            await RefuseAsync(context, route, cause);
        }
        catch (Exception cause) when (cause is IOException or OperationCanceledException)
        {
            context.Abort(); // A part of a response must not look like a whole one.
        }
    }

    /// <summary>A missing space is an invalid request. Clients would take "not found" for a missing key or topic.</summary>
    private static Machine.Wire.Failure FailureOf(Exception cause)
    {
        var code = cause switch
        {
            FormatException => Code.Invalid,
            RelayException { IsUntouched: false } => Code.OutcomeUnknown,
            _ => Code.Unavailable,
        };
        return Failures.Of(code, cause.Message).Failure;
    }

    private static GrpcException StatusOf(Exception cause) => cause is SpaceReplacedException
        ? new(GrpcStatusCode.InvalidArgument, cause.Message) { ErrorCode = FailureCodes.SpaceReplaced }
        : GrpcErrors.Of(FailureOf(cause));

    private static Task RefuseAsync(HttpContext context, Route route, Exception cause)
    {
        context.Response.Clear();
        if (route is GrpcRoute)
        {
            GrpcEndpoint.Refuse(context, StatusOf(cause));
            return Task.CompletedTask;
        }

        if (cause is SpaceReplacedException)
        {
            context.Response.Headers[FailureCodes.Header] = FailureCodes.SpaceReplaced;
        }

        return route is HttpRoute
            ? HttpReplies.FailAsync(context, FailureOf(cause))
            : JsonGateway.FailAsync(context.Response, StatusOf(cause));
    }

    private sealed class SpaceReplacedException(string name) : FormatException($"space '{name}' {Incarnation.Replaced}");
}

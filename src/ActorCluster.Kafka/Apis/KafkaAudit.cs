using System.Security.Authentication;
using ActorCluster.Access;
using ActorCluster.Audit;
using ActorCluster.Core.Audit;
using ActorCluster.Core.Kafka;
using ActorCluster.Kafka.Protocol;
using ActorCluster.Kafka.Serving;
using ActorCluster.Routing;

namespace ActorCluster.Kafka.Apis;

/// <summary>Records one connection's requests, as their APIs declare. It finds denials by the codes in the responses.</summary>
internal sealed class KafkaAudit(Session session, AuditTrail trail, LoginAudit logins)
{
    private const string Protocol = "kafka";

    private string? _notedUser;

    /// <summary>Kafka writes a host with a leading slash.</summary>
    private string Address => session.Host.TrimStart('/');

    /// <summary>Null unless the API is audited.</summary>
    public AuditedCall? Begin(Api api) =>
        api.Audit == Audited.No ? null : new(trail, FindCaller, api.Audit.Action is { } action ? new(action) : null);

    public void NoteUser()
    {
        if (session.Login is { } login && login.User != _notedUser)
        {
            _notedUser = login.User;
            logins.NoteUse(login, Address, Protocol);
        }
    }

    /// <summary>Ends a request, and returns its response.</summary>
    public FrameWriter Note(Type request, FrameWriter response)
    {
        switch (response.Error)
        {
            case { Code: KafkaError.SaslAuthenticationFailed }:
                NoteDeniedLogin(session.Refusal!);
                return response;
            case { IsDenial: true } error:
                NoteDenial(request, error);
                break;
            case { } error:
                AuditedCall.NameTarget(error.Name ?? "");
                AuditedCall.Current?.End(AuditOutcome.Failed, $"{error.Code}");
                break;
            default:
                AuditedCall.Current?.End(AuditOutcome.Succeeded, "");
                break;
        }

        NoteUser();
        return response;
    }

    /// <summary>A missing login, and a denied batch with acks=0, have no response. They close the connection.</summary>
    public void NoteClosing(Exception? cause)
    {
        if (cause is AuthenticationException)
        {
            NoteDeniedLogin(cause.Message);
        }
        else if (cause is KafkaException refusal && new ResponseError(refusal.Error) is { IsDenial: true } error)
        {
            NoteDenial(typeof(ProduceRequest), error);
        }
    }

    private AuditCaller FindCaller() => LoginAudit.CallerOf(session.Login, Address, Protocol);

    private void NoteDeniedLogin(string reason) => logins.NoteDenial(session.Credentials?.User, Address, Protocol, "", reason);

    private void NoteDenial(Type request, ResponseError error)
    {
        var call = AuditedCall.Current;
        call?.Dismiss();
        var change = call?.Declared is { } declared
            ? declared with { Target = error.Name ?? "" }
            : new(AuditedChange.Access, $"{request.Name} {error.Name}".TrimEnd());
        trail.AddThrottled(trail.Create(FindCaller(), change, AuditOutcome.Denied, $"{error.Code}"));
    }
}

using System.Security.Authentication;
using ActorCluster.Core.Kafka;
using ActorCluster.Kafka.Protocol;
using ActorCluster.Kafka.Serving;

namespace ActorCluster.Kafka.Apis;

/// <summary>SASL. While authentication is off any login passes, so clients can get theirs before it is turned on.</summary>
internal static class LoginApi
{
    public static Task<SaslHandshakeResponse> ShakeHandsAsync(Session session, SaslHandshakeRequest request)
    {
        var isOffered = session.Mechanisms.Contains(request.Mechanism);
        session.Mechanism = request.Mechanism;
        session.ExpectsToken = isOffered && session.Request.Version == 0;
        var error = isOffered ? KafkaError.None : KafkaError.UnsupportedSaslMechanism;
        return Task.FromResult(new SaslHandshakeResponse(error, session.Mechanisms));
    }

    public static async Task<SaslAuthenticateResponse> AuthenticateAsync(Session session, SaslAuthenticateRequest request)
    {
        try
        {
            await session.LogInAsync(request.Token);

            // Zero means that the login never expires.
            var lifeMs = session.TimeLeft is { } left ? Math.Max(1, (long)left.TotalMilliseconds) : 0;
            return new(KafkaError.None, null, LifeMs: lifeMs);
        }
        catch (AuthenticationException refusal)
        {
            session.Refusal = refusal.Message;
            return new(KafkaError.SaslAuthenticationFailed, refusal.Message);
        }
    }
}

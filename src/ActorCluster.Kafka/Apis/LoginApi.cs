using System.Security.Authentication;
using ActorCluster.Core.Kafka;
using ActorCluster.Kafka.Protocol;
using ActorCluster.Kafka.Serving;

namespace ActorCluster.Kafka.Apis;

/// <summary>SASL/PLAIN. While authentication is off any login passes, so clients can get theirs before it is turned on.</summary>
internal static class LoginApi
{
    private const string Plain = "PLAIN";

    public static Task<SaslHandshakeResponse> ShakeHandsAsync(Session session, SaslHandshakeRequest request)
    {
        var isPlain = request.Mechanism == Plain;
        session.ExpectsToken = isPlain && session.Request.Version == 0;
        return Task.FromResult(new SaslHandshakeResponse(isPlain ? KafkaError.None : KafkaError.UnsupportedSaslMechanism, [Plain]));
    }

    public static async Task<SaslAuthenticateResponse> AuthenticateAsync(Session session, SaslAuthenticateRequest request)
    {
        try
        {
            await session.LogInAsync(request.Token);
            return new(KafkaError.None, null);
        }
        catch (AuthenticationException refusal)
        {
            session.IsRefused = true;
            return new(KafkaError.SaslAuthenticationFailed, refusal.Message);
        }
    }
}

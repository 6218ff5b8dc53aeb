using ActorCluster.Core.Records;

namespace ActorCluster.Kafka.Serving;

/// <summary>What a connection takes to its user's default space, where the credentials are checked again.</summary>
internal sealed record MovedLogin(ClientLink Client, SaslCredentials? Credentials, byte[]? Unanswered = null)
{
    public static MovedLogin Read(ReadOnlyMemory<byte> bytes, Action abort, CancellationToken closed)
    {
        var head = new Core.CompactReader(bytes);
        var client = new ClientLink(head.Text(), abort, closed);
        var user = head.Text();
        var secret = head.Text();
        return head.IsAtEnd
            ? new(client, new(user == "" ? null : user, secret))
            : new(client with { CertifiedName = head.Text() }, Credentials: null);
    }

    /// <summary>The first message of a relay, without the unanswered request.</summary>
    public ReadOnlyMemory<byte> ToHead()
    {
        var head = new RecordWriter();
        head.Text(Client.Host);
        head.Text(Credentials?.User ?? "");
        head.Text(Credentials?.Secret ?? "");
        if (Credentials is null)
        {
            head.Text(Client.CertifiedName!);
        }

        return head.Written;
    }
}

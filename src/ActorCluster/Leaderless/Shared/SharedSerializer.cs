using System.Runtime.Serialization;
using ActorCluster.Core;
using ActorCluster.Core.Shared;
using Akka.Actor;
using Akka.Serialization;

namespace ActorCluster.Shared;

/// <summary>Writes what nodes say to each other about shared data, and the states that Akka.DistributedData carries.</summary>
internal sealed class SharedSerializer(ExtendedActorSystem system) : SerializerWithStringManifest(system)
{
    private const string HelloManifest = "H";
    private const string PushManifest = "P";
    private const string PullManifest = "Q";
    private const string ReplyManifest = "R";
    private const string StateManifest = "S";
    private const string ProbeManifest = "A";
    private const string CopyManifest = "B";
    private const string FetchManifest = "F";
    private const string PageManifest = "G";
    private const string CopiedManifest = "C";

    /// <inheritdoc />
    public override int Identifier => 4102;

    /// <inheritdoc />
    public override string Manifest(object o) => o switch
    {
        SharedHello => HelloManifest,
        SharedPush => PushManifest,
        SharedPull => PullManifest,
        SharedReply => ReplyManifest,
        SharedProbe => ProbeManifest,
        SharedCopy => CopyManifest,
        SharedFetch => FetchManifest,
        SharedPage => PageManifest,
        SharedCopied => CopiedManifest,
        ISharedStateCarrier => StateManifest,
        _ => throw new ArgumentOutOfRangeException(nameof(o), o, "no message about shared data"),
    };

    /// <inheritdoc />
    public override byte[] ToBinary(object obj)
    {
        if (obj is ISharedStateCarrier carrier)
        {
            return carrier.State.ToBytes();
        }

        var state = (obj as SharedPush)?.State ?? (obj as SharedReply)?.State;
        var bytesOfState = state?.ToBytes() ?? [];
        return CompactWriter.Encode(obj, (ref writer, message) => Write(ref writer, message, bytesOfState));
    }

    /// <inheritdoc />
    public override object FromBinary(byte[] bytes, string manifest)
    {
        try
        {
            var reader = new CompactReader(bytes);
            return manifest switch
            {
                HelloManifest => new SharedHello(),
                PushManifest => new SharedPush(reader.Number(), reader.Text(), SharedState.Read(reader.Bytes())),
                PullManifest => new SharedPull(reader.Number(), reader.Text()),
                ReplyManifest => new SharedReply(reader.Number(), new NodeId(reader.Text()), Optional(reader.Bytes())),
                ProbeManifest => new SharedProbe(),
                CopyManifest => new SharedCopy(reader.Flag(), reader.Flag()),
                FetchManifest => new SharedFetch(reader.Text()),
                PageManifest => ReadPage(ref reader),
                CopiedManifest => new SharedCopied(reader.Flag()),
                StateManifest => SharedReplica.Of(SharedState.Read(bytes)),
                _ => throw new FormatException("its kind is not known"),
            };
        }
        catch (FormatException cause)
        {
            throw new SerializationException($"a message about shared data, of kind '{manifest}', cannot be read: {cause.Message}", cause);
        }
    }

    private static SharedState? Optional(ReadOnlyMemory<byte> bytes) => bytes.IsEmpty ? null : SharedState.Read(bytes);

    private static SharedPage ReadPage(ref CompactReader reader)
    {
        var rows = new SharedRow[reader.Count()];
        for (var i = 0; i < rows.Length; i++)
        {
            rows[i] = new SharedRow(reader.Text(), reader.Bytes());
        }

        return new SharedPage(rows);
    }

    private static void Write(ref CompactWriter writer, object message, byte[] state)
    {
        switch (message)
        {
            case SharedHello or SharedProbe:
                break;
            case SharedPush push:
                writer.Number(push.Request);
                writer.Text(push.Key);
                writer.Bytes(state);
                break;
            case SharedPull pull:
                writer.Number(pull.Request);
                writer.Text(pull.Key);
                break;
            case SharedReply reply:
                writer.Number(reply.Request);
                writer.Text(reply.By.Name);
                writer.Bytes(state);
                break;
            case SharedCopy copy:
                writer.Flag(copy.Exists);
                writer.Flag(copy.Counts);
                break;
            case SharedFetch fetch:
                writer.Text(fetch.After);
                break;
            case SharedPage page:
                writer.Number(page.Rows.Count);
                foreach (var row in page.Rows)
                {
                    writer.Text(row.Key);
                    writer.Bytes(row.State.Span);
                }

                break;
            case SharedCopied copied:
                writer.Flag(copied.IsDone);
                break;
            default:
                throw new ArgumentOutOfRangeException(nameof(message), message, "no message about shared data");
        }
    }
}

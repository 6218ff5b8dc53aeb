using ActorCluster.Core;
using Akka.Actor;
using AkkaSerialization = Akka.Serialization.Serialization;

namespace ActorCluster.Journal.Segments;

/// <summary>A serializer that can write into the journal's pooled buffer. The bytes are those of its <c>ToBinary</c>.</summary>
internal interface IBufferSerializer
{
    int SizeOf(object value);

    void Write(object value, Span<byte> target);
}

/// <summary>An event that is about to be written.</summary>
internal readonly struct PendingEvent
{
    private readonly long _serializerId;
    private readonly string _manifest;
    private readonly object _value;
    private readonly IBufferSerializer? _serializer;

    public PendingEvent(EventRow row)
    {
        _serializerId = row.SerializerId;
        _manifest = row.Manifest;
        _value = row.Message;
        Size = row.Message.Length;
    }

    public PendingEvent(ActorSystem system, object payload)
    {
        var value = (payload as Summarized)?.Event ?? payload;
        var serializer = system.Serialization.FindSerializerFor(value);
        _serializerId = serializer.Identifier;
        _manifest = AkkaSerialization.ManifestFor(serializer, value);
        _serializer = serializer as IBufferSerializer;
        _value = _serializer is null ? serializer.ToBinary(value) : value;
        Size = _serializer?.SizeOf(value) ?? ((byte[])_value).Length;
    }

    /// <summary>The length of the serialized event, with which <see cref="Write"/> ends.</summary>
    public int Size { get; }

    public void Write(ref CompactWriter writer)
    {
        writer.Number(_serializerId);
        writer.Text(_manifest);
        var room = writer.Room(Size);
        if (room.IsEmpty)
        {
            return;
        }

        if (_serializer is null)
        {
            ((byte[])_value).CopyTo(room);
        }
        else
        {
            _serializer.Write(_value, room);
        }
    }
}

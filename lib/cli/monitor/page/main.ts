document.body.append('Consumer groups');
